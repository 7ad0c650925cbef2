"""switch.py: one switch to the standby connection, for the quick tier. standby.py has the other faults."""

import asyncio
import sys

from broadcast import Peer
from feed_lab import Run, main, scenario


@scenario()
async def log_has_what_only_the_standby_got(run: Run) -> None:
    def lose_messages_and_cut(peer: Peer) -> None:
        peer.stall()
        for _ in range(4):
            run.feed.publish(next(run.feed.messages))
        peer.cut()

    run.start("--standby")
    await run.switch(lose_messages_and_cut)
    await run.stop_exact()


sys.exit(asyncio.run(main()))
