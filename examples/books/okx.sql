-- OKX: the channel "books". See sc-books(7).
-- Older recordings have checksums but no numbers. Newer ones have numbers, and the checksum 0.
CREATE VIEW messages AS
SELECT sc_offset AS "offset", streamcast_ts AS time,
	(data->>'ts')::BIGINT * 1000 AS venue_time,
	msg->>'$.arg.instId' AS symbol,
	(msg->>'action') = 'snapshot' AS snapshot,
	[['bid', l[1], l[2]] FOR l IN (data->'bids')::VARCHAR[][]] ||
	[['ask', l[1], l[2]] FOR l IN (data->'asks')::VARCHAR[][]] AS levels,
	(data->>'seqId')::BIGINT AS sequence,
	(data->>'prevSeqId')::BIGINT AS previous,
	nullif((data->>'checksum')::BIGINT, 0) AS okx_checksum,
	400 AS depth
FROM (SELECT sc_offset, streamcast_ts, msg, unnest(msg->'$.data[*]') AS data
	FROM log WHERE (msg->>'$.arg.channel') = 'books');

SELECT time, symbol, level[1] AS side, level[2] AS price, level[3] AS size, snapshot AND n = 1 AS starts_snapshot
FROM messages, unnest(levels) WITH ORDINALITY AS _(level, n) ORDER BY "offset", symbol, n
