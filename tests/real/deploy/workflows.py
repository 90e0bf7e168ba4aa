"""The GitHub workflows pass actionlint."""

from support import ROOT, run, tool

run(tool("actionlint"), *ROOT.glob(".github/workflows/*.yml"), cwd=ROOT)
