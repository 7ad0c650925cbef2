"""What the scripts of sc-books(7) share. It needs Python 3.9 and its standard library."""
