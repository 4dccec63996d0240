"""The table of Kafka's own plug-in classes, read from the jars of each release."""

import subprocess

from . import home


def classes_of(release: str) -> set[str]:
    jars = [
        str(jar)
        for jar in home.libs(release).glob("kafka*.jar")
        if not any(word in jar.name for word in ("streams", "shell", "log4j"))
    ]
    command = home.command(release, str(home.HERE / "driver" / "Plugins.java"), *jars)
    return set(subprocess.check_output(command, text=True).split())


def print_table(releases: list[str]) -> int:
    """A range is open at the ends where it reaches the oldest or the newest of `releases`."""
    releases = sorted(releases, key=home.version_key)
    classes = {release: classes_of(release) for release in releases}
    print("class\treleases")
    for name in sorted(set().union(*classes.values())):
        having = [release for release in releases if name in classes[release]]
        if having != releases[releases.index(having[0]) : releases.index(having[-1]) + 1]:
            raise SystemExit(f"{name} is in {having}, which is not one range")
        since = "" if having[0] == releases[0] else having[0]
        until = "" if having[-1] == releases[-1] else having[-1]
        print(f"{name}\t{since}..{until}")
    return 0
