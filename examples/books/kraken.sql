-- Kraken spot: the channel "book" of protocols 1 and 2. See sc-books(7).

-- [CHANNEL_ID, LEVELS, "book-DEPTH", SYMBOL], with a second LEVELS if both sides change.
CREATE VIEW protocol1 AS
SELECT sc_offset AS "offset", streamcast_ts AS time,
	msg->>'$[#-1]' AS symbol,
	json_exists(msg, '$[1].as') OR json_exists(msg, '$[1].bs') AS snapshot,
	((msg->'$[*].bs[*]') || (msg->'$[*].b[*]'))::VARCHAR[][] AS bids,
	((msg->'$[*].as[*]') || (msg->'$[*].a[*]'))::VARCHAR[][] AS asks,
	(list_max([l[3]::DECIMAL(30, 6) FOR l IN bids || asks]) * 1000000)::BIGINT AS venue_time,
	[['bid', l[1], l[2]] FOR l IN bids] || [['ask', l[1], l[2]] FOR l IN asks] AS levels,
	(msg->>'$[#-3].c')::BIGINT AS kraken_checksum,
	split_part(msg->>'$[#-2]', '-', 2)::INTEGER AS depth
FROM log WHERE (msg->>'$[#-2]') LIKE 'book-%';

CREATE VIEW protocol2 AS
WITH books AS (
	-- The numbers are quoted first, because the checksum depends on their digits.
	SELECT sc_offset, streamcast_ts, (msg->>'type') = 'snapshot' AS snapshot,
		unnest(regexp_replace(msg, '("price"|"qty"):\s*([-+.\deE]+)', '\1:"\2"', 'g')->'$.data[*]') AS data
	FROM log WHERE (msg->>'channel') = 'book')
SELECT sc_offset AS "offset", streamcast_ts AS time, snapshot,
	epoch_us((data->>'timestamp')::TIMESTAMP) AS venue_time,
	data->>'symbol' AS symbol,
	[['bid', l->>'price', l->>'qty'] FOR l IN json_extract(data, '$.bids[*]')] ||
	[['ask', l->>'price', l->>'qty'] FOR l IN json_extract(data, '$.asks[*]')] AS levels,
	(data->>'checksum')::BIGINT AS kraken_checksum
FROM books;

-- In protocol 2, only the acknowledgement has the depth.
CREATE VIEW subscriptions AS
SELECT sc_offset AS "offset", streamcast_ts AS time, true AS subscribed,
	msg->>'$.result.symbol' AS symbol, (msg->>'$.result.depth')::INTEGER AS depth
FROM log WHERE (msg->>'method') = 'subscribe' AND (msg->>'$.result.channel') = 'book';

CREATE VIEW messages AS
SELECT * EXCLUDE (bids, asks) FROM protocol1 UNION ALL BY NAME FROM protocol2 UNION ALL BY NAME FROM subscriptions;

SELECT time, symbol, level[1] AS side, level[2] AS price, level[3] AS size, snapshot AND n = 1 AS starts_snapshot
FROM messages, unnest(levels) WITH ORDINALITY AS _(level, n) ORDER BY "offset", symbol, n
