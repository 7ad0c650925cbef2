# Readers that refuse an unpaired surrogate escape get \ufffd in its place.
# setup: python

load ../lib/common

setup() {
	sc_setup
	row='{"id":1,"text":"cut \ud83d","deep":{"\ude00":["\ud83d\ud83d\ude00"]}}'
	replaced='{"id":1,"text":"cut \ufffd","deep":{"\ufffd":["\ufffd\ud83d\ude00"]}}'
	printf '%s\n' "$row" | sc-log append --create log
}

teardown() { sc_teardown; }

@test "subscribers get the row, replayed and live, and can filter on it" {
	serve server log --wire 5
	start sub sc-sub "$url/log?where=%7B%22text%22:%22cut%20%5Cud83d%22%7D" --start earliest --count 2
	wait_for lines sub.out 1
	printf '%s\n' "$row" | sc-log append log
	await sub
	[ "$(<sub.out)" = "[1,$replaced]"$'\n'"[2,$replaced]" ]
}

@test "the streamcast client reads the row" {
	serve server log --wire 5
	run -0 timeout 60 "${python_new[@]}" -c '
import asyncio, sys, streamcast

async def main():
    async with streamcast.connect(sys.argv[1], offset=1) as rows:
        async for row in rows:
            print(ascii(row[-1]["text"]))
            return

asyncio.run(main())' "$url/log"
	[ "$output" = "'cut \\ufffd'" ]
}

@test "SQL reads the other fields, with and without a schema" {
	run -0 --separate-stderr sc-sql log "SELECT msg->>'id' AS id, msg->>'text' AS text FROM log"
	[[ $output == *'"1"'*$'"cut \xef\xbf\xbd"'* ]]
	printf '%s\n' "$row" | sc-log schema >schema.json
	printf '%s\n' "$row" | sc-log append --create --schema schema.json typed
	run -0 --separate-stderr sc-sql typed 'SELECT text, deep FROM log'
	[[ $output == *$'"cut \xef\xbf\xbd"'* ]]
}
