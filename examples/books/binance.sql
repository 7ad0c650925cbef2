-- Binance spot and futures: depth updates, and the rows of binance-snapshots. See sc-books(7).
-- A snapshot is not in order with the updates around it; only their numbers relate them.
CREATE VIEW messages AS
SELECT sc_offset AS "offset", streamcast_ts AS time,
	(msg->>'$.data.E')::BIGINT * 1000 AS venue_time,
	coalesce(msg->>'$.data.s', msg->>'$.snapshot') AS symbol,
	json_exists(msg, '$.snapshot') AS snapshot,
	[['bid', l[1], l[2]] FOR l IN coalesce(msg->'$.data.b', msg->'$.data.bids')::VARCHAR[][]] ||
	[['ask', l[1], l[2]] FOR l IN coalesce(msg->'$.data.a', msg->'$.data.asks')::VARCHAR[][]] AS levels,
	coalesce(msg->>'$.data.u', msg->>'$.data.lastUpdateId')::BIGINT AS sequence,
	coalesce((msg->>'$.data.pu')::BIGINT, (msg->>'$.data.U')::BIGINT - 1) AS previous,
	(msg->>'$.limit')::INTEGER AS rest_limit
FROM log WHERE regexp_matches(msg->>'$.stream', '@depth(@|$)') OR json_exists(msg, '$.snapshot');

SELECT time, symbol, level[1] AS side, level[2] AS price, level[3] AS size, snapshot AND n = 1 AS starts_snapshot
FROM messages, unnest(levels) WITH ORDINALITY AS _(level, n) ORDER BY "offset", symbol, n
