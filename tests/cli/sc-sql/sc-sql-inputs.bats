#!/usr/bin/env bats
# sc-sql over pipes and files: JSON Lines, CSV and Parquet, as people save them and when damaged.
# shellcheck disable=SC2154 # stderr comes from bats

load ../../lib/common

setup() {
	sc_setup
	export TMPDIR=$PWD TZ=UTC
	printf '{"side":"%s","price":%s}\n' buy 0.10 sell 2.5 buy 1 >rows
}

teardown() { sc_teardown; }

# Pipes the printf format $1 into sc-sql, with the remaining arguments.
piped() {
	# shellcheck disable=SC2059
	printf "$1" | sc-sql - "${@:2}"
}

@test "a pipe gives the answers of its log, with and without a schema" {
	echo '{"side":null,"book":[[1,2],null],"user":{"id":1,"ID":2},"at":{"7":"x"}}' >>rows
	sc-log schema -q rows >s.json
	sc-log create --schema s.json typed
	sc-log create plain
	sc-log append -q typed <rows
	sc-log append -q plain <rows
	q='DESCRIBE log; FROM log ORDER BY 1; SELECT max(price) FROM log a JOIN log b USING (price)'
	sc-log read --times typed | sc-sql - --from 2 "$q" >got
	sc-sql -q typed --from 2 "$q" | diff - got
	q="FROM log ORDER BY 1; SELECT msg->>'price' AS price FROM log WHERE price = '2.5'"
	sc-log read --times plain | sc-sql - --last 3 --until 2100-01-01 "$q" >got
	sc-sql plain --last 3 --until 2100-01-01 "$q" | diff - got
}

@test "every form of line has its columns" {
	run -0 piped '[7,{"a":1}]\n[null,{"a":2}]' 'FROM log'
	[[ $output == $'{"litelink_offset":7,"a":1}\n{"litelink_offset":null,"a":2}' ]]
	run -0 piped '["x/y",7,{"msg":"hi"}]\n' -q 'SELECT * FROM log WHERE msg > sc_log[:0]'
	[[ $output == '{"sc_log":"x/y","litelink_offset":7,"msg":"hi"}' ]]
	run -0 piped '["x",7,5,[1]]\n["y",7,6,{}]\n' --until 1970-01-01T00:00:00.000006Z 'FROM log'
	[[ $output == '{"sc_log":"x","litelink_offset":7,"streamcast_ts":5,"msg":"[1]"}' ]]
	run -0 piped '' 'SELECT count(*) n, max(litelink_offset) o FROM log'
	[[ $output == '{"n":0,"o":null}' ]]
}

@test "messages that come straight from a reader keep their first element, also if they come late" {
	printf '%s\n' '[17470,"hb"]' '[1700000000,{"temp":21}]' '{"a":1}' >messages
	sc-log append -q --create --bare t <messages
	sc-log read t --payload --to 2 | sc-sql - 'SELECT msg FROM log' | jq -r .msg | diff - <(head -n 2 messages)
	[[ $(sc-log read t --payload --from 2 --to 2 | cat | sc-sql - 'SELECT temp FROM log') == '{"temp":21}' ]]

	sc-log create late
	start query bash -c "sc-log read -f late --payload --count 3 | sc-sql - 'SELECT msg FROM log'"
	wait_for compgen -G '.sc-spill-*'
	sc-log append -q --bare late <messages
	await query
	jq -r .msg query.out | diff - messages
}

@test "only a reference to the column msg replaces the keys, and errors explain the columns" {
	run -0 piped '{"a":"x","d":{"msg":1}}\n' "SELECT *, d.msg + 1 msg FROM log WHERE a <> 'no msg' -- msg"
	[[ $output == '{"a":"x","d":{"msg":1},"msg":2}' ]]
	run -65 sc-sql rows 'SELECT price, log."msg" FROM log'
	[[ $output == *'because the query uses msg'* ]]
	run -65 piped '' 'SELECT max(data.price) FROM log'
	[[ $output =~ \'log\'\ is\ empty.*read\ a\ field\ as\ ([^[:space:]]*) ]]
	run -0 piped '' "SELECT max(${BASH_REMATCH[1]}) p FROM log"
	[[ $output == '{"p":null}' ]]
	run -0 --separate-stderr piped '[1,{"msg":"hi"}]\n' 'SELECT msg FROM log'
	[[ $output == '{"msg":"hi"}' && $stderr == *'not the whole row'* ]]
}

@test "a key of mixed types keeps the digits of its numbers" {
	printf '%s\n' '{"p":0.10,"l":[{"x":1234567890.1234567890123}]}' '{"p":"null","l":[{"x":"\ufffd"}]}' >mixed
	sed 's/ufffd/ud800/' mixed | sc-sql - --format rows 'SELECT log FROM log' | diff - mixed
}

@test "nested values may be spelled in any way, and keys keep names that a table cannot use" {
	cat >odd <<-'ROWS'
		{ "a" : { "x" : 0, "\u0078" : 1, "l" : [ {"y":[-0, 0.5]}, null, {} ] }, "a.x" : 2 }
		null
		{"streamcast_ts":3,"a":{"x":9},"a":{"m":{"1":4,"1":5}}}
		{"a":{"x":9},"\u0061":{"x":6}}
	ROWS
	sc-sql odd --format rows 'SELECT (a.x, [e.y FOR e IN a.l], a.m, "a.x", streamcast_ts) FROM log' >got
	diff - got <<-'ROWS'
		[1,[[-0.0,0.5],null,null],null,2,null]
		[null,null,null,null,null]
		[null,null,{"1":5},null,3]
		[6,null,null,null,null]
	ROWS
}

# bats test_tags=release
@test "the members of null structs are null, also in long lists" {
	jq -nc 'range(3000) | {s: (if . % 3 == 0 then {t: {n: ., l: [{u: {v: [.]}}, null, {}, null]}} else null end)}' >sparse
	run -0 sc-sql sparse 'SELECT count(s.t.n) n, sum(s.t.n) s, count(s.t.l) l FROM log;
		SELECT count(*) n, count(e.u.v) v, sum(e.u.v[1]) s FROM (SELECT unnest(s.t.l) e FROM log)'
	[[ $output == $'{"n":1000,"s":1498500,"l":1000}\n{"n":4000,"v":1000,"s":1498500}' ]]
}

# bats test_tags=release
@test "hundreds of nested fields fit the default memory, from a file and from a table" {
	jq -nc 'range(6000) | {p: {n: ., q: {"k\(. % 30)": ([{"f\(range(20))": ("x" * 90)}] | add)}}}' >wide
	sc-sql wide --format parquet 'FROM log' >pq
	run -0 sc-sql pq 'SELECT count(*) n, sum(length(p.q.k29.f19)) s FROM log'
	[[ $output == '{"n":6000,"s":18000}' ]]
	sc-log append -q --create t <wide
	sc-seal t --force --table --infer
	for input in wide t; do
		run -0 sc-sql "$input" --infer "SELECT sum((p->>'n')::INT) s FROM log"
		[[ $output == '{"s":17997000}' ]]
	done
}

@test "rows that may not be meant get a warning, whose advice works" {
	run -0 --separate-stderr piped 'a,b\n1,2\n,\n,\n' 'SELECT count(*) n FROM log; FROM log WHERE a IS NOT NULL'
	[[ $output == $'{"n":3}\n{"a":1,"b":2}' && $stderr == *'line 3 has only delimiters'* ]]
	echo '[{"a":1},{"a":2}]' >array
	run -0 --separate-stderr sc-sql array 'SELECT count(*) n FROM log'
	[[ $output == '{"n":1}' && $stderr == *"jq -c '.[]'"* ]]
	run -0 sc-sql <(jq -c '.[]' array) 'SELECT count(*) n FROM log'
	[[ $output == '{"n":2}' ]]
}

# bats test_tags=release
@test "types come from all rows, and large inputs and rows arrive whole" {
	{
		seq -f '{"n":1,"m":1,"big":1,"day":"2024-01-02","pad":"%0100.0f"}' 50000
		echo '{"n":9007199254740993,"m":"x","big":18446744073709551616,"late":1,"late":true}'
		printf '{"pad":"%05000000d"}\n' 0
	} >many
	run -0 sc-sql many "SELECT * EXCLUDE (pad) FROM log WHERE late;
		SELECT count(*) n, max(length(pad)) p, any_value(typeof(day)) t FROM log"
	[[ ${lines[0]} == '{"n":9007199254740993,"m":"x","big":18446744073709551616,"day":null,"late":true}' ]]
	[[ ${lines[1]} == '{"n":50002,"p":5000000,"t":"VARCHAR"}' ]]
	(head -n 9 many | gzip -1 && tail -n +10 many | gzip -1) |
		sc-sql - --format rows 'SELECT msg FROM log' | cmp - many
}

@test "files are recognized by content, joined and imported, and allow no other file" {
	mkdir side=wrong
	sc-sql rows --format parquet 'FROM log' >'side=wrong/[a].bin'
	echo other >side=wrong/a.bin
	printf 'side\tfee\r\nbuy\t1\r\n \nsell\t2\n' | iconv -t UTF-16 | zstd -q >'my fees'
	sc-log create t
	sc-sql 'side=wrong/[a].bin' fees='my fees' more=<(gzip <'side=wrong/[a].bin') --format rows \
		'SELECT t FROM (FROM log JOIN fees USING (side) SEMI JOIN more USING (price)) t
		ORDER BY price' |
		sc-log append -q t
	sc-log read --payload t | diff - <(printf '{"side":"%s","price":%s,"fee":%s}\n' \
		buy 0.1 1 buy 1.0 1 sell 2.5 2)
	run -0 sc-sql t r=rows "SELECT count(*) n FROM log JOIN r ON (log.msg->>'side') = r.side"
	[[ $output == '{"n":5}' ]]
	sc-sql rows --format csv 'FROM log' | gzip >old.csv.gz
	run -0 sc-sql old.csv.gz --format rows 'SELECT struct_pack(*COLUMNS(*)) FROM log'
	[[ ${lines[1]} == '{"side":"sell","price":2.5}' ]]
	run -77 sc-sql 'my fees' "FROM read_json('rows')"
}

@test "a key that differs only in case has its own value" {
	run -0 piped '[1,{"e":1,"E":2,"d":{"t":3,"T":4}}]\n' 'SELECT e, "E" a, d."T" b, sc_offset FROM log'
	[[ $output == '{"e":1,"a":2,"b":4,"sc_offset":1}' ]]
	run -0 --separate-stderr piped '{"e":1,"E":2}\n' --format rows 'SELECT log FROM log'
	[[ $stderr == *"'E_4' for the key 'E'"* ]]
	run -0 piped 'e,E,e\n1,2,3\n' 'SELECT e, "E" a, e_3 FROM log'
	[[ $output == '{"e":1,"a":2,"e_3":3}' ]]
	sc-sql rows --format parquet 'SELECT 1 qq, 2 "ZZ", {zq: 3, "QZ": 4} d' >pq
	LC_ALL=C sed -i 's/ZZ/QQ/g; s/QZ/ZQ/g' pq # DuckDB cannot write such names
	run -0 sc-sql pq 'SELECT qq, "QQ" a, d."ZQ" b FROM log'
	[[ $output == '{"qq":1,"a":2,"b":4}' ]]
}

@test "CSV values are numbers only if all of them clearly are" {
	printf '\xef\xbb\xbfzip;day;n;x; s;k;ok\n007;01/02/2024;9007199254740993;1,5; a;1.200;TRUE\n' >f
	printf '12;03/04/2024;;2;"b;\n""";3;false' >>f
	run -0 --separate-stderr sc-sql f 'FROM log'
	[[ ${lines[0]} == '{"zip":"007","day":"01/02/2024","n":9007199254740993,"x":1.5,"s":"a","k":"1.200","ok":true}' ]]
	[[ ${lines[1]} == '{"zip":"12","day":"03/04/2024","n":null,"x":2.0,"s":"b;\n\"","k":"3","ok":false}' ]]
	[[ ! $stderr ]]
	run -0 sc-sql f 'SELECT sum(x) s FROM log'
	[[ $output == '{"s":3.5}' ]]
}

# bats test_tags=release
@test "CSV numbers that a DOUBLE rounds get a warning, whose advice works" {
	printf '%s\n' p,q 123456789012.12345678,0.30000000000000004 1,12.500000000000000000e-3 >f.csv
	run -0 --separate-stderr sc-sql f.csv 'FROM log LIMIT 1'
	[[ $output == '{"p":123456789012.12346,"q":0.30000000000000004}' ]]
	[[ $stderr != *"'q'"* && $stderr =~ column\ \'p\'\ has\ more\ digits.*(read_csv.*) ]]
	q=${BASH_REMATCH[1]/FILE/f.csv}
	run -0 sc-sql -q f.csv --allow-dir . "SELECT max(p) p FROM ${q/COLUMN/p}"
	[[ $output == '{"p":123456789012.123456780000000000}' ]]
}

@test "a CSV header may follow sep=, omit names or have years" {
	while IFS='|' read -r input row warning; do
		printf %b "$input" >in.csv
		run -0 --separate-stderr sc-sql in.csv 'FROM log'
		[[ $output == "$row" && $stderr == *"$warning"* && ($warning || -z $stderr) ]]
	done <<-'CASES'
		sep=;\na;b\n1;2\n|{"a":1,"b":2}|
		\xef\xbb\xbf"SEP=;"\r\na,b,c;d\r\nx,y;2\r\n|{"a,b,c":"x,y","d":2}|
		sep=,\na;b\nx;y\n|{"a;b":"x;y"}|
		a,\nx,\n|{"a":"x","_2":null}|
		,a\nx,y\n|{"_1":"x","a":"y"}|
		a,,c\nx,y,z\n|{"a":"x","_2":"y","c":"z"}|field 2 of the first CSV line is empty
		country,2020,2021\nFR,1,2\n|{"country":"FR","2020":1,"2021":2}|years as column names
		k,2010,2005,2000\nFR,1,2,3\n|{"k":"FR","2010":1,"2005":2,"2000":3}|years as column names
	CASES
	printf 'Trades 2026,\nsym,side\nA,buy\n' >titled
	run -65 sc-sql titled 'FROM log'
	[[ $output == *'looks like a title'*'tail -n +2 FILE | sc-sql - QUERY'* ]]
	[[ $(tail -n +2 titled | sc-sql - 'FROM log') == '{"sym":"A","side":"buy"}' ]]
}

@test "bad lines are errors with their place" {
	while IFS='|' read -r input message; do
		run -65 --separate-stderr piped "$input" 'SELECT count(*) FROM log'
		[[ -z $output && $stderr == *"input '-': "*"$message"* ]]
	done <<-'CASES'
		{"a":1}\n\n{"a":|line 3: incomplete JSON
		1\n23|line 2: the pipe ends without a newline
		[1,{}]\n{}\n|line 2: it is a bare row, but the first row is [offset,msg]
		a,b\n"1\n",2\n3,4,\n|line 4 has 3 fields, but the header has 2
		title\na;b\n|line 2 has 2 fields
		a,b\n1,"2\n3,4\n|line 2 has an unclosed quote
		a,b\n1,2|ends inside line 2
		a,b\n1,\xe9\n|line 2 is not UTF-8
		\177ELF\0\n|line 1 is not UTF-8 text
		17,2.5\n|add a header
		BTC,2.5\nETH,3\n|add a header
		Smith,1950,2010\n|add a header
		Trades,,\na,b,c\n1,2,3\n|looks like a title
		sep=;\na;b\n1\n|line 3 has 1 fields
		sep=;\n|no CSV header
		sep='\na'b\n|is not supported
		\3757zXZ\0|decompress it with `xz -dc`
	CASES
	run -0 sc-sql <(echo time,price && printf '17,\xe9\r\n' | iconv -f CP1252 -t UTF-8) 'FROM log'
	[[ $output == '{"time":17,"price":"é"}' ]]
}

@test "damaged files and a full disk are errors" {
	gzip <rows | head -c -1 >gz
	(zstd -q <rows && zstd -q <rows | head -c 9) >zst
	(gzip <rows && echo junk) >junk
	sc-sql rows --format parquet 'FROM log' | head -c -1 >pq
	for file in gz zst junk pq; do
		run -65 --separate-stderr sc-sql "$file" 'FROM log'
		[[ -z $output && $stderr == *"cannot read input '$file'"* ]]
	done
	sc-sql rows --format parquet 'FROM log' >pq
	printf '%020d' 0 | dd of=pq bs=1 seek=6 conv=notrunc status=none
	run -65 sc-sql pq 'FROM log'
	[[ $output == *"Parquet file 'pq'"* ]]
	SC_FAULT=write:1:ENOSPC run -74 sc-sql rows 'FROM log'
	[[ $output == *'No space left on device; set TMPDIR'* ]]
	TMPDIR=missing run -74 sc-sql rows 'FROM log'
	[[ -z $(find . -name '.sc-spill-*') ]]
}

@test "an array is a bare row unless it has a name, offset and time that fit their columns" {
	printf '%s\n' '[0,{}]' '[9223372036854775808,{}]' '[1,1.5,{}]' '[1,"t",{}]' '["a",1]' '["a","b",1,{}]' '[1,2,3,4]' >arrays
	run -0 sc-sql arrays 'SELECT msg FROM log'
	diff arrays <(jq -r .msg <<<"$output")
	run -0 sc-sql - 'FROM log' <<<'[ "a\",b" , null , -5 , {"p":1} ]'
	[[ $output == '{"sc_log":"a\",b","litelink_offset":null,"streamcast_ts":-5,"p":1}' ]]
	run -65 sc-sql - 'FROM log' <<<'["a\x",1,{}]'
}

@test "row selection is refused or reported where it cannot apply" {
	sc-log create t
	sc-log append -q t <rows
	run -64 sc-sql rows --since 1d 'FROM log'
	[[ $output == *'sc-log read --times'* ]]
	run -64 piped '[null,{}]\n' --last 1 'FROM log'
	run -64 piped '["a",1,{}]\n' --from 1 'FROM log'
	run -0 --separate-stderr sc-sql t r=rows --last 1 'SELECT count(*) n FROM log, r'
	[[ $output == '{"n":3}' && $stderr == *"warning: cannot select rows of input 'rows'"* ]]
}

@test "a pipe that the query reads by its path gives all its rows, or an error" {
	sc-log create t
	run -0 sc-sql t --allow-dir /dev "SELECT count(*) n FROM read_json('/dev/stdin')" < <(cat rows)
	[[ $output == '{"n":3}' ]]
	run -0 sc-sql t "CREATE TABLE x (n INT); COPY x FROM '"<(seq 9)"'; SELECT count(*) n FROM x"
	[[ $output == '{"n":9}' ]]
	run -0 sc-sql t "SELECT sum(size) n FROM read_text([\$\$"<(seq 2)"\$\$, /* ] */ '"<(seq 3)"'])"
	[[ $output == '{"n":10}' ]]
	for query in 'SELECT count(*) FROM read_json' 'FROM read_text' 'CREATE TABLE x AS FROM read_blob'; do
		run -74 --separate-stderr sc-sql t --allow-dir /dev "$query('/dev/' || 'stdin'); SELECT 1" < <(cat rows)
		[[ -z $output && $stderr == *'by a computed path'*'NAME=-'* ]]
	done
	mkfifo fifo
	run -64 timeout 60 sc-sql t --allow-dir . "FROM read_json(['fifo', 'rows'])"
	[[ $output == *'NAME=PIPE'* ]]
}

@test "a pipe is read as an operand, and standard input only once" {
	sc-log create t
	mkfifo fifo
	cat rows >fifo 3>&- &
	run -0 sc-sql t a=- b=fifo 'SELECT count(*) n FROM a, b' < <(seq 9)
	[[ $output == '{"n":27}' ]]
	run -64 sc-sql - <rows
	run -64 sc-sql a=- b=/dev/stdin 'FROM a' <rows
	run -0 sc-sql rows - <<<'SELECT count(*) n FROM log'
	[[ $output == '{"n":3}' ]]
}

@test "a URL is not read from a local file that is spelled like it" {
	install -D rows "./file://$PWD/absent"
	run -66 sc-sql "file://$PWD/absent" 'SELECT side FROM log'
	sc-sql "./file://$PWD/absent" 'SELECT side FROM log' | grep sell
}
