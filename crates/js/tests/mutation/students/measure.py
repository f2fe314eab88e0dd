"""Plants each bug of bugs.json in its Raft, runs `kvorum test` on it once, and prints a table.

Usage: python3 measure.py KVORUM FOLDER

FOLDER gets the programs, their reports and the failed runs. A bug's `lines` are numbered as in its program.
"""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).parent


def plant(source: str, edits: list[dict[str, str]]) -> str:
    for edit in edits:
        if source.count(edit["from"]) != 1:
            sys.exit(f"The Raft must contain this text exactly once: {edit['from']}")
        source = source.replace(edit["from"], edit["to"])
    return source


def children_cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def measure(kvorum: Path, program: Path, lines: list[int]) -> str:
    wall, cpu = time.monotonic(), children_cpu_seconds()
    command = [kvorum, "test", program.name, "--seed", "0", "--json"]
    output = subprocess.run(command, cwd=program.parent, stdout=subprocess.PIPE, text=True, check=False).stdout
    wall, cpu = time.monotonic() - wall, children_cpu_seconds() - cpu
    program.with_suffix(".json").write_text(output)
    report = json.loads(output)
    if report["outcome"] == "error":
        sys.exit(f"{program.name}: {report['error']}")
    outcome = report["failure"]["property"] if report["outcome"] == "failed" else report["outcome"]
    step = report.get("wrong_step") or (report.get("failure") or {}).get("stall") or {}
    # The JSON also lists every caller, which the printed report may leave out.
    named = [place["line"] for place in step.get("lines", [])[:1] + step.get("causes", [])]
    has_line = "yes" if set(named) & set(lines) else "no"
    return f"| {program.stem} | {outcome} | {wall:.1f} | {cpu:.1f} | {report['tested']['runs']} | {has_line} |"


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    kvorum, folder = (Path(argument).resolve() for argument in sys.argv[1:])
    folder.mkdir(parents=True, exist_ok=True)
    print("| bug | outcome | seconds | of CPU | runs | its line |\n|---|---|--:|--:|--:|---|")
    for bug in json.loads((HERE / "bugs.json").read_text()):
        program = folder / f"{bug['name']}.js"
        program.write_text(plant((HERE / bug["raft"]).read_text(), bug["edits"]))
        print(measure(kvorum, program, bug["lines"]), flush=True)


if __name__ == "__main__":
    main()
