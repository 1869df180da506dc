import type { Summary } from './result.ts';
import { shown, titleOf } from './tables.ts';

const [WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM] = [400, 270, 58, 376, 56, 226];
/** Okabe and Ito's colours; the dashes tell the lines apart without them. */
const COLOURS = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#e69f00', '#56b4e9'];
const DASHES = ['none', '7 3', '2 3', '9 3 2 3', '4 4', '12 3'];

const text = (x: number, y: number, words: string, attributes: string): string =>
  `<text x="${x}" y="${y}" ${attributes}>${words.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</text>`;

const scale = (least: number, most: number, from: number, to: number) => (value: number) =>
  Math.round(from + ((to - from) * Math.log(Math.max(value, least) / least)) / (Math.log(most / least) || 1));

/** Medians on two logarithmic axes, as SVG. A zero lies on the lower edge. */
export function plotOf(curve: readonly Summary[], axis: string): string {
  const sizes = [...new Set(curve.map(({ size = 1 }) => size))];
  const positive = curve.map(({ median }) => median).filter((median) => median > 0);
  const powers = (positive.length === 0 ? [1] : positive).map(Math.log10);
  const lowest = Math.floor(Math.min(...powers));
  // At least two decades, so that noise does not look like growth.
  const highest = Math.max(Math.ceil(Math.max(...powers)), lowest + 2);
  const x = scale(Math.min(...sizes), Math.max(...sizes), LEFT, RIGHT);
  const y = scale(10 ** lowest, 10 ** highest, BOTTOM, TOP);
  const grid = Array.from({ length: highest - lowest + 1 }, (_, at) => 10 ** (lowest + at)).flatMap((value) => [
    `<path d="M${LEFT} ${y(value)}H${RIGHT}" stroke="#ddd"/>`,
    text(LEFT - 8, y(value) + 4, shown(value), 'text-anchor="end"'),
  ]);
  let legendX = 12;
  const lines = [...Map.groupBy(curve, ({ of }) => of)].flatMap(([of, points], at) => {
    const pen = `fill="none" stroke="${COLOURS[at]}" stroke-width="2" stroke-dasharray="${DASHES[at]}"`;
    const places = points.map(({ size = 1, median }) => [x(size), y(median)]);
    const from = legendX;
    legendX += 32 + 6 * of.length;
    return [
      `<path d="M${from} 36h18M${places.map((place) => place.join(' ')).join('L')}" ${pen}/>`,
      ...places.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${COLOURS[at]}"/>`),
      text(from + 22, 40, of, 'text-anchor="start"'),
    ];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${HEIGHT}" viewBox="0 0 ${WIDTH} ${HEIGHT}"`,
    ' font-family="sans-serif" font-size="11" fill="#333"><rect width="100%" height="100%" rx="6" fill="#fff"/>',
    text(12, 20, titleOf(curve), 'font-size="13" font-weight="bold"'),
    ...grid,
    ...sizes.map((size) => text(x(size) - 3, BOTTOM + 18, shown(size), 'text-anchor="middle"')),
    text((LEFT + RIGHT) / 2, HEIGHT - 8, axis, 'text-anchor="middle"'),
    ...lines,
    '</svg>\n',
  ].join('\n');
}
