"""Compares the items on rustdoc's pages with a list. Usage: compare.py PAGES LIST"""

import html
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path

DECLARATION = re.compile(r'<pre class="rust item-decl">(.*?)</pre>', re.DOTALL)
SECTION = re.compile(r'<h2 id="([^"]+)" class="[^"]*section-header')
HEADER = re.compile(r'<h[34] class="code-header">(.*?)</h[34]>', re.DOTALL)
FIELD = re.compile(r'id="(?:structfield|variant\.(\w+)\.field)\..*?<code>(.*?)</code>')

# The other automatic traits come and go with the compiler.
THREAD_SAFETY = re.compile(r" (Send|Sync) for ")


def plain(markup: str) -> str:
    """Returns a piece of code on one line, however rustdoc has wrapped it."""
    markup = re.sub(r"<summary.*?</summary>|</?div[^>]*>|ⓘ", " ", markup)
    text = " ".join(html.unescape(re.sub(r"<[^>]*>", "", markup)).split())
    return text.replace("( ", "(").replace(", )", ")")


def members(section: str, markup: str) -> Iterator[str]:
    """Yields what one section of a page promises."""
    headers = [plain(it) for it in HEADER.findall(markup)]
    if section == "synthetic-implementations":
        yield from filter(THREAD_SAFETY.search, headers)
    elif section == "trait-implementations":
        traits = (it for it in headers if it.startswith(("impl", "type ")))
        yield from (it for it in traits if "StructuralPartialEq" not in it)
    elif not section.startswith(("blanket", "deref")):
        yield from (it for it in headers if not it.startswith("impl"))

    for variant, field in FIELD.findall(markup):
        yield f"{variant}.{plain(field)}"


def items(page: str) -> Iterator[str]:
    """Yields the declaration on a page, and each of its members."""
    for markup in DECLARATION.findall(page):
        # A caller may spell out all fields or variants, unless the type forbids that.
        text = plain(markup)
        is_open = re.search(r"non_exhaustive|private fields|pub trait", text)
        yield text.partition(" {")[0] if is_open else text

    _, *parts = SECTION.split(page)
    for section, markup in zip(parts[::2], parts[1::2], strict=True):
        yield from members(section, markup)


def main() -> int:
    pages, listing = map(Path, sys.argv[1:])
    found: set[str] = set()
    for page in pages.rglob("*.*.html"):
        path = "::".join([*page.parent.relative_to(pages).parts, page.suffixes[0][1:]])
        found.update(f"{path}: {it}" for it in items(page.read_text("utf-8")))

    listed = set(listing.read_text("utf-8").splitlines())
    if os.environ.get("PRAVO_UPDATE"):
        listed |= found
        listing.write_text("".join(f"{it}\n" for it in sorted(listed)), "utf-8")

    for item in sorted(listed - found):
        print(f"removed or changed, which breaks callers: {item}")
    for item in sorted(found - listed):
        print(f"new, so add it with PRAVO_UPDATE=1: {item}")
    print(f"{len(found & listed)} public items are as listed")
    return int(found != listed)


if __name__ == "__main__":
    sys.exit(main())
