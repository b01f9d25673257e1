"""Drives `pravo mcp` with the official client. `tests/suite/front_ends/mcp.rs` prepares the root.

The state is sealed, has the resources `a` and `b`, and a policy wants an approval for a destroy.
"""

import asyncio
import json
import os
import sys
from pathlib import Path
from typing import Any

from mcp import Client, StdioServerParameters
from mcp.types import TextContent

PRAVO, APPROVER = sys.argv[1:]


def connect(*flags: str) -> Client:
    """Returns a client that starts the server with these flags."""
    return Client(StdioServerParameters(command=PRAVO, args=["mcp", *flags], env=dict(os.environ)))


async def call(client: Client, tool: str, fails: bool = False, **arguments: object) -> Any:
    """Calls a tool, checks the size and the outcome of its answer, and returns the answer."""
    result = await client.call_tool(tool, arguments)
    (content,) = result.content
    assert isinstance(content, TextContent)
    assert result.is_error == fails, content.text
    assert len(result.model_dump_json()) < 8000
    return json.loads(content.text)


async def read(client: Client) -> None:
    """Asks about the state and the types, and checks a wrong file."""
    tools = (await client.list_tools()).tools
    assert all(tool.annotations and tool.annotations.read_only_hint for tool in tools)
    summary = await call(client, "estate_summary")
    assert summary["resources"] == 2
    assert (await call(client, "graph", address="a"))["neighbours"] == [{"dependent": "b", "distance": 1}]
    kind = summary["types"][0]["type"]
    assert kind in " ".join((await call(client, "schema", name=kind[-4:]))["lines"])
    assert "  name: string" in (await call(client, "schema", name=kind))["lines"]

    Path("wrong.cue").write_text("package main\n\nport: int\nport: nowhere\n")
    position = (await call(client, "validate", fails=True))["diagnostics"][0]["position"]
    assert (Path(position["file"]).name, position["line"]) == ("wrong.cue", 4)
    Path("wrong.cue").unlink()
    assert (await call(client, "validate"))["valid"]


async def change(client: Client) -> None:
    """Stores a plan, is refused its apply, and applies it once somebody has approved it."""
    plan = await call(client, "plan", reason="Start afresh", replace=["b"])
    assert plan["changes"][0]["action"] == "replace"
    assert "1 approval" in plan["needs"]
    (listed,) = (await call(client, "list_plans"))["plans"]
    assert (listed["id"], listed["status"], listed["reason"]) == (plan["id"], "pending", "Start afresh")

    refusal = await call(client, "apply", fails=True, id=plan["id"], reason="Go")
    assert refusal["exit_code"] == 5
    assert "needs 1 approval" in refusal["diagnostics"][0]["summary"]
    approver = os.environ | {"PRAVO_CONFIG_DIR": APPROVER}
    approval = await asyncio.create_subprocess_exec(PRAVO, "plan", "approve", plan["id"], env=approver)
    assert await approval.wait() == 0
    assert (await call(client, "apply", id=plan["id"], reason="Go"))["applied"] == ["b"]
    newest = (await call(client, "log"))["transactions"][0]
    assert (newest["author"], newest["reason"], newest["approved_by"]) == ("dan", "Go", ["eve"])


async def main() -> None:
    """Runs a session that only reads, then one that may apply."""
    async with connect() as client:
        await read(client)
    async with connect("-allow-apply", "-actor", "dan") as client:
        await change(client)


asyncio.run(main())
