"""An SVG chart of the comparison: one panel of bars for each row that has peers. Each scale starts at zero."""
from html import escape

from rows import PEERS, ROWS, TITLES, Record, Row, Spread, higher_is_better, number_text, row_spread, row_unit, select

PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH_MAX = 430, 85, 250
LINE_HEIGHT, TITLE_HEIGHT, MARGIN = 22, 46, 16
COLUMNS = 2
GREY = ' fill="#59636e"'


def text(x: float, y: float, words: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{attributes}>{escape(words)}</text>'


def bar(y: int, name: str, figures: Spread, top: float, unit: str) -> list[str]:
    median, low, high = (value / top * BAR_WIDTH_MAX for value in figures)
    colour = "#1f6feb" if name == "quern" else "#afb8c1"
    return [f'<rect x="{LABEL_WIDTH}" y="{y}" width="{median:.1f}" height="16" fill="{colour}"/>',
            f'<path d="M{LABEL_WIDTH + low:.1f} {y + 8}H{LABEL_WIDTH + high:.1f}" stroke="#1f2328"/>',
            text(LABEL_WIDTH + high + 6, y + 13, number_text(figures.median) + unit)]


def panel(records: list[Record], row: Row) -> list[str]:
    spreads = {name: row_spread(records, row, name) for name in TITLES if select(records, row=row.name, system=name)}
    top = max((figures.high for figures in spreads.values() if figures), default=0)
    shapes = [text(0, 14, row.title, ' font-weight="bold"'),
              text(0, 32, "Higher is better" if higher_is_better(row) else "Lower is better", GREY)]
    for index, (name, figures) in enumerate(spreads.items()):
        y = TITLE_HEIGHT + index * LINE_HEIGHT - 4
        shapes.append(text(0, y + 13, TITLES[name]))
        shapes += bar(y, name, figures, top, row_unit(row)) if figures else [text(LABEL_WIDTH, y + 13, "failed")]
    return shapes


def svg(records: list[Record]) -> str | None:
    rows = [row for row in ROWS if any(select(records, row=row.name, system=name) for name in PEERS)]
    if not rows:
        return None
    panel_height = TITLE_HEIGHT + len(TITLES) * LINE_HEIGHT + MARGIN
    width = COLUMNS * PANEL_WIDTH + MARGIN
    height = -(-len(rows) // COLUMNS) * panel_height + 2 * MARGIN + 8
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
             f'viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="13" fill="#1f2328">',
             "<title>Quern compared with other queues</title>",
             f'<rect width="{width}" height="{height}" fill="#fff"/>']
    for index, row in enumerate(rows):
        x, y = MARGIN + index % COLUMNS * PANEL_WIDTH, MARGIN + index // COLUMNS * panel_height
        lines += [f'<g transform="translate({x} {y})">', *panel(records, row), "</g>"]
    lines.append(text(MARGIN, height - 12, "Bars are medians over the rounds; lines show the range.", GREY))
    return "\n".join([*lines, "</svg>\n"])
