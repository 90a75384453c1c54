"""A report as one HTML page that loads nothing and has no script."""

import html
import itertools

from harness.clients import Result
from harness.report import plots, rows, summary, text
from harness.report.summary import Line

STYLE = """
:root { color-scheme: light dark; --text: #1c2330; --weak: #5d6878; --line: #d9dee6; --paper: #fff;
        --garam: #1769c4; --kafka: #d9822b; --floor: #98a2b0; --good: #14793c; --bad: #c22f2f; }
@media (prefers-color-scheme: dark) {
  :root { --text: #e3e8ef; --weak: #9aa5b4; --line: #353d49; --paper: #14181e;
          --garam: #5aa5f5; --floor: #6b7686; --good: #55c880; --bad: #ff7b7b; }
}
body { font: 15px/1.45 system-ui, sans-serif; color: var(--text); background: var(--paper);
       max-width: 1120px; margin: 2em auto; padding: 0 1em; }
h2 { margin-top: 1.8em; } p, small { color: var(--weak); }
.cards { display: grid; grid-template-columns: repeat(auto-fill, minmax(300px, 1fr)); gap: 14px 32px; }
figure { margin: 0; } figcaption { font-size: 13px; } figcaption small { display: block; }
svg { width: 100%; display: block; } svg text { font-size: 11px; fill: var(--text); }
.garam { fill: var(--garam); } .kafka { fill: var(--kafka); } .floor { fill: var(--floor); }
.baseline { fill: var(--garam); opacity: 0.45; }
.range { stroke: var(--text); } .grid { stroke: var(--line); }
.goal { stroke: var(--good); stroke-width: 2; stroke-dasharray: 3 2; }
.scroll { overflow-x: auto; } .scroll svg { min-width: 800px; }
table { border-collapse: collapse; font-size: 13px; width: 100%; font-variant-numeric: tabular-nums; }
th, td { padding: 3px 8px; border-bottom: 1px solid var(--line); text-align: left; }
td:not(:nth-child(2)) { white-space: nowrap; }
.met td:last-child { color: var(--good); } .missed td:last-child { color: var(--bad); font-weight: 600; }
"""
HEADLINE_METRICS = (rows.P50, rows.RATE, rows.REQUESTS, rows.STALL)


def element(tag: str, content: str) -> str:
    return f"<{tag}>{html.escape(content)}</{tag}>"


def html_table(content: text.Table, verdicts: list[bool | None]) -> str:
    """`verdicts` colours the rows below the headings, as far as it goes."""
    styles = {True: ' class="met"', False: ' class="missed"', None: ""}
    head = "".join(element("th", heading) for heading in content[0])
    body = "\n".join(f"<tr{styles[is_met]}>{''.join(element('td', cell) for cell in row)}</tr>"
                     for row, is_met in itertools.zip_longest(content[1:], verdicts))
    return f'<div class="scroll"><table><thead><tr>{head}</tr></thead><tbody>\n{body}</tbody></table></div>'


def table_of(lines: list[Line]) -> str:
    return html_table(text.table_of(lines), [line.is_met for line in lines])


def card(line: Line) -> str:
    metric = line.row.metric
    direction = f", {'more' if metric.more_is_better else 'less'} is better" if metric.is_ranked else ""
    caption = html.escape(line.row.title) + element("small", metric.unit + direction)
    return f"<figure><figcaption>{caption}</figcaption>{plots.bars(line)}</figure>"


def body_of(results: Result) -> list[str]:
    lines = summary.lines_of(results)
    facts = [*results["versions"], *(f"Note: {note}" for note in summary.notes_of(results))]
    parts = [element("h1", "Garam benchmark"), element("p", text.description(results)),
             f"<ul>{''.join(element('li', fact) for fact in facts)}</ul>", element("p", text.LEGEND)]
    if judged := [line for line in lines if line.row.target]:
        parts += [element("h2", "Targets"), element("p", text.tally(lines)), table_of(judged)]
    if compared := [line for line in lines if line.times_better and line.row.metric in HEADLINE_METRICS]:
        parts += [element("h2", "Times better than Kafka"),
                  element("p", "In all plots, a thin line is the range of the rounds, and a dashed line is a target."),
                  f'<div class="scroll">{plots.ratios(compared)}</div>']
    for section, group in itertools.groupby(lines, lambda line: line.section):
        parts += [element("h2", section[0].upper() + section[1:]), '<div class="cards">', *map(card, group), "</div>"]
    if intervals := text.over_time(results):
        parts += [element("h2", "Mixed load over time"), html_table(intervals, [])]
    return [*parts, element("h2", "All results"), table_of(lines)]


def page(results: Result) -> str:
    return "\n".join([
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width, initial-scale=1">',
        element("title", f"Garam benchmark, {results['date']}"), f"<style>{STYLE}</style></head><body>",
        *body_of(results), "</body></html>\n"])
