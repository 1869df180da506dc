import { styleText } from 'node:util';
import type { TargetHealth } from '@idunn/client';
import type { Environment, TextOutput } from '../edge/environment.ts';

type Paint = (text: string) => string;

/** Text styling. Colour never carries meaning alone: each state also has a sign and a word. */
export interface Style {
  /** The line width. Unlimited if the output is not a terminal. */
  readonly columns: number;
  readonly unicode: boolean;
  /** True at a terminal without `--verbose` or `--plain`: everyday words, and no phases, epochs or digests. */
  readonly isBrief?: boolean;
  readonly bold: Paint;
  readonly dim: Paint;
  readonly good: Paint;
  readonly bad: Paint;
  readonly note: Paint;
}

const plain: Paint = (text) => text;

/** Uses colours on a terminal unless NO_COLOR is set, and line-drawing characters if the locale is UTF-8. */
export function styleOf(environment: Pick<Environment, 'variable'> & Partial<Environment>, sink: TextOutput): Style {
  const locale =
    environment.variable('LC_ALL') ?? environment.variable('LC_CTYPE') ?? environment.variable('LANG') ?? '';
  const unicode = /utf-?8/i.test(locale) || !sink.terminal;
  const noColor = environment.variable('NO_COLOR');
  const color = sink.terminal && (noColor === undefined || noColor === '') && environment.variable('TERM') !== 'dumb';
  const columns = sink.terminal ? sink.columns : Number.POSITIVE_INFINITY;
  // A script can have a terminal, as under `ssh -t`. With `--plain` it gets the same words as from a pipe.
  const isBrief = sink.terminal && environment.argv?.some((word) => ['--verbose', '--plain'].includes(word)) === false;
  if (!color) return { columns, isBrief, unicode, bold: plain, dim: plain, good: plain, bad: plain, note: plain };
  const paint =
    (format: 'bold' | 'dim' | 'cyan' | 'red' | 'yellow'): Paint =>
    (text) =>
      styleText(format, text, { validateStream: false });
  // Cyan and red instead of green and red, because most colour-blind people can tell that pair apart.
  return {
    columns,
    isBrief,
    unicode,
    bold: paint('bold'),
    dim: paint('dim'),
    good: paint('cyan'),
    bad: paint('red'),
    note: paint('yellow'),
  };
}

export interface Signs {
  readonly yes: string;
  readonly no: string;
  readonly doubt: string;
  readonly never: string;
  readonly wait: string;
  readonly branch: string;
  readonly last: string;
  readonly arrow: string;
  readonly spinner: readonly string[];
}

export const signsOf = ({ unicode }: Style): Signs =>
  unicode
    ? {
        yes: '✔',
        no: '✖',
        doubt: '?',
        never: '○',
        wait: '◔',
        branch: '├─',
        last: '└─',
        arrow: '→',
        spinner: ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'],
      }
    : {
        yes: 'v',
        no: 'x',
        doubt: '?',
        never: 'o',
        wait: '~',
        branch: '|-',
        last: '`-',
        arrow: '->',
        spinner: ['|', '/', '-', '\\'],
      };

/** The sign and word for a target's health. Both are unique to each state. */
export function healthMark(health: TargetHealth, style: Style, hasNoCheck = false): string {
  const signs = signsOf(style);
  switch (health) {
    case 'healthy':
      return style.good(`${signs.yes} ${hasNoCheck ? 'runs' : 'healthy'}`);
    case 'degraded':
      return style.note('! degraded');
    case 'unhealthy':
      return style.bad(`${signs.no} unhealthy`);
    case 'unknown':
      return style.note(`${signs.doubt} unknown`);
    case 'waiting':
      return style.note(`${signs.wait} waiting`);
    case 'deploying':
      return style.bold(`${style.unicode ? '→' : '>'} deploying`);
    case 'down':
      return '- down';
    case 'asleep':
      return style.dim('z asleep');
    case 'never-run':
      return style.dim(`${signs.never} never run`);
  }
}
