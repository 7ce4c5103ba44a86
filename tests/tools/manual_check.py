"""The installed manual needs nothing from the source tree: manual_check.py PREFIX/share/doc/drd"""

import pathlib
import re
import subprocess
import sys

root = pathlib.Path(sys.argv[1])
pages = sorted(root.rglob("*.md"))
problems = [] if len(pages) > 20 else [f"only {len(pages)} pages are installed"]
for page in pages:
    text = page.read_text(encoding="utf-8")
    prose = re.sub(r"^```.*?^```|^    [^\n]*$", "", text, flags=re.M | re.S)
    for link in re.findall(r"\]\(([^)\s#]+)", prose):
        if not re.match(r"https?:", link) and not (page.parent / link).exists():
            problems.append(f"{page.relative_to(root)}: the link to {link} is dead")
    for script in re.findall(r"(?<![\w/.])(?:tests|docs)/[\w/*.-]+\.(?:sh|py)\b", text):
        if not (root / script).exists():
            problems.append(f"{page.relative_to(root)}: {script} is not installed")

# Outside a git checkout, the sources cannot be told from what the examples have built.
sources = pathlib.Path(__file__).resolve().parents[2]
tracked = subprocess.run(["git", "-C", sources, "ls-files", "docs/examples"], capture_output=True, text=True)
problems += [f"{name} is not installed" for name in tracked.stdout.splitlines() if not (root / name).exists()]
print("\n".join(problems))
sys.exit(bool(problems))
