import { appendFileSync, mkdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type LogLimits, rotateIfLarge } from '../../runtime/activations/log-file.ts';
import { containerLaunch } from '../../runtime/activations/log-names.ts';
import { appendSpans, type LogSpan, notedSpans, writeSpans } from '../../runtime/activations/log-times.ts';
import type { ComposeContext } from '../context.ts';
import { type InspectedContainer, inspect } from '../inspected.ts';
import { RUN_LABEL } from '../run/services.ts';
import { numberOf, ownerOf, serviceOf } from './containers.ts';
import { type ContainerLine, millisecondsOf } from './log-lines.ts';

/** The path of a container's log, among the target's other logs. The service's name serves as the process name. */
export function logFileOf(logs: string, target: string, container: InspectedContainer): string {
  const owner = ownerOf(container);
  const service = (serviceOf(container).replaceAll(/[^\w.-]/g, '_') || '_') + (owner === 'canary' ? '-canary' : '');
  const number = container.Config.Labels?.[RUN_LABEL.successor] === undefined ? numberOf(container) : 1;
  const launch = containerLaunch(owner === 1 || owner === 'canary' ? number : owner, container.Id);
  return join(logs, target, service === 'main' ? `${launch}.log` : `${launch}@${service}.log`);
}

/**
 * Makes a container's log the newest again after it has outlived its successor, because `idunn logs` shows the newest.
 */
export async function renewLog(context: ComposeContext, target: string, id: string): Promise<void> {
  const inspected = await inspect(context.engine, id);
  if (!inspected.ok || inspected.value === null) return;
  const file = logFileOf(context.directories.logs, target, inspected.value);
  const [first, ...rest] = notedSpans(file);
  if (first !== undefined) writeSpans(file, [{ ...first, fromMs: Math.floor(context.clock.wallMs()) }, ...rest]);
}

/** Appends redacted lines and their times. It is synchronous, so that a reader sees the lines with their times. */
export function appendLines(file: string, lines: readonly ContainerLine[], limits: LogLimits): void {
  const [first] = lines;
  if (first === undefined) return;
  let end = statSync(file, { throwIfNoEntry: false })?.size;
  if (end === undefined) {
    const begunMs = millisecondsOf(first.atNs);
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeSpans(file, [{ end: (end = 0), fromMs: begunMs, toMs: begunMs }]);
  }
  const spans: LogSpan[] = [];
  for (const { atNs, text } of lines) {
    const atMs = millisecondsOf(atNs);
    if (spans.at(-1)?.toMs === atMs) spans.pop();
    spans.push({ end: (end += Buffer.byteLength(text) + 1), fromMs: atMs, toMs: atMs });
  }
  appendFileSync(file, lines.map(({ text }) => `${text}\n`).join(''), { mode: 0o600 });
  appendSpans(file, spans);
  rotateIfLarge(file, limits);
}
