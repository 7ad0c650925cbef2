"""The modules of follow-file. They need Python 3.11 and its standard library.

FILE is the name that the user gave. A row's position is [AFTER,START,CRC]. AFTER is the time of the previous file, so the row is
in the first newer file that has a line with that CRC at byte START. Names, inodes or content would not identify that file:
rotation changes names and reuses inodes, and content can recur.

No code knows a particular rotator. Three rules cover them all:

1. Order and hold. Files are read in the order of their times (listing.py), except other logs with similar names
   (others.py). Each file that has been seen as FILE stays open until it is read, whatever it is renamed to (watcher.py).
2. Skip a copy. A file is skipped if the next one begins with all of it, and reading continues at the same byte (copies.py).
3. Doubt is an outage (doubts.py). A run begins by repeating the last stored row, which shows sc-capture that nothing was
   missed. So a run that suspects a loss exits. The next one decides from the disk, and omits that row if it has doubts too.

follower.py applies the rules. snapshot.py opens and compares files, lines.py divides them, and rows.py turns lines into rows.
"""
