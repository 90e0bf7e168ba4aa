"""The GitHub workflows pass actionlint."""

# mypy: allow-untyped-calls
from support import ROOT, run, tool

run(tool("actionlint"), *ROOT.glob(".github/workflows/*.yml"), cwd=ROOT)
