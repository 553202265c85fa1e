"""Writes the database and the pages of an unpacked glewlwyd. Arguments: its root, and a folder."""

import shutil
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

root, folder = (Path(name) for name in sys.argv[1:])
with closing(sqlite3.connect(folder / "glewlwyd.db")) as database:
    database.executescript((root / "usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text())
packaged = root / "usr/share/glewlwyd/webapp"
for source in packaged.rglob("*"):
    if source.is_file():  # follows links, which the server does not
        target = folder / "pages" / source.relative_to(packaged)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)
shutil.copyfile(root / "usr/share/glewlwyd/templates/config.json", folder / "pages/config.json")
