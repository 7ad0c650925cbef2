#!/usr/bin/env bats
# sc-sub --cursor-uri and the cursor_uri of streamcast's client resume from each other's object.
# setup: seaweedfs
# shellcheck disable=SC2154 # bats and common.bash set the variables

load ../lib/common
load interop
load places

servers_options=(--no-moto)

setup() { places_setup; }
teardown() { sc_teardown; }

@test "sc-sub and streamcast's client share a cursor" {
	export AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true
	make_log 5
	serve server --wire 5 data/trades
	run -66 sc-sub "$url/trades" --cursor a --cursor-uri s3://missing/c --until-end
	run -0 sc-sub "$url/trades" --cursor a --cursor-uri "$shelf/.offset" --start earliest --count 2
	run -0 timeout 60 "${python_new[@]}" - "$url/trades" "$shelf/.offset" <<'P'
import asyncio, os, sys, litelink, streamcast
async def main():
    s3 = litelink.S3Options(endpoint=os.environ["AWS_ENDPOINT_URL"], region="us-east-1",
                            access_key=os.environ["AWS_ACCESS_KEY_ID"], secret_key=os.environ["AWS_SECRET_ACCESS_KEY"])
    async with streamcast.connect(sys.argv[1], cursor="b", cursor_uri=sys.argv[2], s3_options=s3) as stream:
        print((await stream.recv())[0])
asyncio.run(main())
P
	[[ $output == 3 ]]
	sc-sub "$url/trades" --cursor c --cursor-uri "$shelf/.offset" --until-end >rest
	[[ $(offsets rest) == $'4\n5' ]]
}
