import { type DeepReadonly, type Fault, OBSERVER, type RefusalAnswer } from '@idunn/client';
import { likelyCause } from '@idunn/client/steps';
import { remedyFor, shownCode, withoutLaunchIds } from '@idunn/client/words';
import { printable } from './print.ts';
import type { Style } from './style.ts';

type Detail = DeepReadonly<RefusalAnswer>['detail'];

/** The maximum lines shown of logs, probe bodies and similar output. `idunn logs` has the rest. */
const SHOWN_LINES = 30;
/** The detail fields that are not listed, because they are meant for programs or get a line of their own. */
const UNLISTED: ReadonlySet<string> = new Set(['errorLine', 'override', 'subcode', 'unknownName']);

const codeFor = (code: string, { isBrief }: Style): string => (isBrief ? shownCode(code) : code);

/** A human-readable refusal: code and reason, the evidence, and what to do next (F5, F7, F11). */
export function renderRefusal(refusal: DeepReadonly<RefusalAnswer>, style: Style, service = '_fleet'): string[] {
  const faults = faultsOf(refusal.detail);
  const reason = style.isBrief ? withoutLaunchIds(refusal.reason) : refusal.reason;
  const cause = likelyCause(refusal);
  const { errorLine } = Object(refusal.detail) as { errorLine?: string };
  return [
    `${style.bad(codeFor(refusal.code, style))}: ${reason.split('\n').map(printable).join('\n')}`,
    ...faults.flatMap((fault) => ['', ...renderFault(fault, style)]),
    ...(faults.length > 0 ? [''] : renderDetail(style.isBrief ? briefDetail(refusal) : refusal.detail, '  ', style)),
    ...(errorLine === undefined ? [] : [`  ${style.bold('the error:')} ${printable(errorLine)}`]),
    ...(cause === null ? [] : [`  ${style.bold('likely cause:')} ${cause.split('\n').map(printable).join('\n  ')}`]),
    `${style.bold('what to do:')} ${remedyFor(service, refusal.remedy)}`,
  ];
}

/**
 * Shortens a refusal's detail. It omits the observer from the list of services, and omits a health check's result if
 * the reason already contains it.
 */
function briefDetail({ detail, reason }: DeepReadonly<RefusalAnswer>): Detail {
  if (typeof detail !== 'object' || detail === null || Array.isArray(detail)) return detail;
  const { targets, probe, ...rest } = detail as { targets?: string[]; probe?: { said: string; body: string | null } };
  return {
    ...(targets && { services: targets.filter((name) => name !== OBSERVER) }),
    ...(probe && (probe.body || !reason.includes(probe.said)) && { healthCheck: probe }),
    ...Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== null)),
  };
}

/** A position in a file, with the text of that line. */
type Place = Pick<Fault, 'file' | 'line' | 'column' | 'text'>;

/** A fault as refusals carry it. `related` is the conflicting line, in this file or another. */
type ShownFault = Fault & { readonly code?: string; readonly related?: Place };

/** A fault with its position, its line and a caret under the column, then the same for the conflicting line. */
export function renderFault(fault: ShownFault, style: Style): string[] {
  const code = fault.code === undefined ? '' : ` [${codeFor(fault.code, style)}]`;
  const { related } = fault;
  return [
    `${style.bold(positionText(fault))} ${fault.message}${code}`,
    ...excerpt(fault, style),
    ...(related === undefined ? [] : [`  against ${style.bold(positionText(related))}`, ...excerpt(related, style)]),
  ];
}

const positionText = ({ file, line, column }: Place): string => `${file}:${line}:${column}`;

function excerpt({ line, column, text }: Place, style: Style): string[] {
  const margin = ' '.repeat(String(line).length);
  const before = printable(text).slice(0, column - 1);
  return [`  ${line} | ${printable(text)}`, `  ${margin} | ${before.replaceAll(/[^\t]/g, ' ')}${style.bad('^')}`];
}

/** A refusal's detail, as an indented list of names and values. */
function renderDetail(detail: Detail, indent: string, style: Style): string[] {
  if (detail === undefined || detail === null) return [];
  if (typeof detail !== 'object') return [`${indent}${printable(String(detail))}`];
  if (Array.isArray(detail)) return renderList(detail, indent, style);
  return Object.entries(detail).flatMap(([key, value]) => {
    if (UNLISTED.has(key) || (style.isBrief && key === 'epoch')) return [];
    const name = style.dim(`${splitCamelCase(key)}:`);
    if (value === null) return [`${indent}${name} none`];
    if (typeof value !== 'object') return multiline(`${indent}${name} `, `${indent}  `, String(value));
    const inner = renderDetail(value, `${indent}  `, style);
    return inner.length === 0 ? [`${indent}${name} none`] : [`${indent}${name}`, ...inner];
  });
}

function renderList(list: Extract<Detail, readonly unknown[]>, indent: string, style: Style): string[] {
  const hidden = list.length - SHOWN_LINES;
  const shown = hidden > 0 ? list.slice(-SHOWN_LINES) : list;
  return [
    ...(hidden > 0 ? [`${indent}(${hidden} more before)`] : []),
    ...shown.flatMap((item) =>
      typeof item === 'object' ? renderDetail(item, `${indent}  `, style) : [`${indent}| ${printable(String(item))}`],
    ),
  ];
}

function multiline(head: string, indent: string, text: string): string[] {
  const lines = text.split('\n').map(printable);
  if (lines.length === 1) return [`${head}${lines[0] ?? ''}`];
  return [head.trimEnd(), ...lines.slice(-SHOWN_LINES).map((line) => `${indent}| ${line}`)];
}

function faultsOf(detail: Detail): ShownFault[] {
  if (typeof detail !== 'object' || detail === null || Array.isArray(detail)) return [];
  const { faults } = detail as { faults?: unknown };
  return Array.isArray(faults) && faults.every(isFault) ? inReadingOrder(faults) : [];
}

/** Sorts by file in order of appearance, then by position in the file. */
function inReadingOrder(faults: readonly ShownFault[]): ShownFault[] {
  const files = [...new Set(faults.map(({ file }) => file))];
  return faults.toSorted(
    (a, b) => files.indexOf(a.file) - files.indexOf(b.file) || a.line - b.line || a.column - b.column,
  );
}

const isFault = (value: unknown): value is Fault =>
  typeof value === 'object' &&
  value !== null &&
  'file' in value &&
  'line' in value &&
  'column' in value &&
  'text' in value;

/** Turns `lastPresence` into `last presence`. */
const splitCamelCase = (key: string): string =>
  key.replaceAll(/([a-z])([A-Z])/g, (_, a: string, b: string) => `${a} ${b.toLowerCase()}`);
