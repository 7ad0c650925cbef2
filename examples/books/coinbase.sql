-- Coinbase Exchange: the channels level2 and level2_batch. See sc-books(7).
CREATE VIEW messages AS
SELECT sc_offset AS "offset", streamcast_ts AS time,
	epoch_us((msg->>'time')::TIMESTAMP) AS venue_time,
	msg->>'product_id' AS symbol,
	(msg->>'type') = 'snapshot' AS snapshot,
	CASE WHEN snapshot THEN
		[['bid', l[1], l[2]] FOR l IN (msg->'bids')::VARCHAR[][]] ||
		[['ask', l[1], l[2]] FOR l IN (msg->'asks')::VARCHAR[][]]
	ELSE
		[[CASE l[1] WHEN 'buy' THEN 'bid' WHEN 'sell' THEN 'ask' END, l[2], l[3]] FOR l IN (msg->'changes')::VARCHAR[][]]
	END AS levels
FROM log WHERE (msg->>'type') IN ('snapshot', 'l2update');

SELECT time, symbol, level[1] AS side, level[2] AS price, level[3] AS size, snapshot AND n = 1 AS starts_snapshot
FROM messages, unnest(levels) WITH ORDINALITY AS _(level, n) ORDER BY "offset", symbol, n
