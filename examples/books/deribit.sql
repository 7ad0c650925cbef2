-- Deribit: the channels book.INSTRUMENT.INTERVAL. See sc-books(7).
CREATE VIEW messages AS
WITH books AS (
	-- The numbers are quoted first, because parsing them would change their digits.
	SELECT sc_offset, streamcast_ts,
		regexp_replace(msg, '("(?:new|change|delete)"),\s*([-+.\deE]+),\s*([-+.\deE]+)', '\1,"\2","\3"', 'g')
			->'$.params.data' AS data
	FROM log WHERE regexp_matches(msg->>'$.params.channel', '^book\.[^.]+\.[^.]+$'))
SELECT sc_offset AS "offset", streamcast_ts AS time,
	(data->>'timestamp')::BIGINT * 1000 AS venue_time,
	data->>'instrument_name' AS symbol,
	(data->>'type') = 'snapshot' AS snapshot,
	[['bid', l[2], if(l[1] = 'delete', '0', l[3])] FOR l IN (data->'bids')::VARCHAR[][]] ||
	[['ask', l[2], if(l[1] = 'delete', '0', l[3])] FOR l IN (data->'asks')::VARCHAR[][]] AS levels,
	(data->>'change_id')::BIGINT AS sequence,
	(data->>'prev_change_id')::BIGINT AS previous
FROM books;

SELECT time, symbol, level[1] AS side, level[2] AS price, level[3] AS size, snapshot AND n = 1 AS starts_snapshot
FROM messages, unnest(levels) WITH ORDINALITY AS _(level, n) ORDER BY "offset", symbol, n
