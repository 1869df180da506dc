import type { RegionAnswer, RegionMachineAnswer, RegionMoves, RegionServiceAnswer } from '@idunn/client';
import { bytes, dateTimeOf, duration, plural, roomText, timeOf } from '../render/format.ts';
import { lossLine } from '../render/loss.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

/** How long a move or a loss is shown. `--json` and the history keep it longer. */
const SHOWN_FOR_MS = 7 * 86_400_000;

/** A length of time: `0.3 s`, `41 s`, `2 min 4 s`, `5 h 12 min`. */
export function span(ms: number): string {
  const seconds = Math.max(0, ms / 1_000);
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min ${Math.floor(seconds % 60)} s`;
  return `${Math.floor(seconds / 3_600)} h ${Math.floor((seconds % 3_600) / 60)} min`;
}

const isoOf = (atMs: number): string => new Date(atMs).toISOString();
const when = (atMs: number, nowMs: number): string =>
  (isoOf(atMs).slice(0, 10) === isoOf(nowMs).slice(0, 10) ? timeOf : dateTimeOf)(isoOf(atMs));

/**
 * Renders a region's machines, then its services. Troubles that appear in `told` are left out, because the screen
 * already shows them elsewhere.
 */
export function renderRegion(region: RegionAnswer, told: readonly string[], nowMs: number, style: Style): string[] {
  const { name, machines, services, headroomBytes, standing } = region;
  const no = style.bad(signsOf(style).no);
  const rows = (first: string, [head = '', ...rest]: readonly string[]): string[][] => [
    [first, head],
    ...rest.map((line) => ['', line]),
  ];
  // The status of a service on this machine has that line already.
  const lossElsewhere = ({ home, possibleLoss }: RegionServiceAnswer): string[] =>
    possibleLoss === undefined || home === region.machine ? [] : [lossLine(possibleLoss, nowMs, style)];
  const troubles = region.troubles.filter(({ detail }) => !told.some((one) => one.includes(detail)));
  return [
    `${style.bold(`region ${name}`)}  ${plural(machines.length, 'machine')}  ${bucketText(region, style)}`,
    ...(standing === 'displaced' ? [`${no} ${region.machine} was declared off, or copied: reboot it`] : []),
    ...table(machines.flatMap((one) => rows(`  ${one.name}`, machineLines(one, region, nowMs, style)))),
    ...(headroomBytes !== null && headroomBytes < 0 && machines.length > 1
      ? [`  ${style.note('no headroom')}: if a machine is lost, the others lack ${bytes(-headroomBytes)} of memory`]
      : []),
    ...(machines.some(({ format = 1 }) => format > (region.floor ?? format))
      ? [`  ${style.note('upgrade not finished')}: idunn region upgrade`]
      : []),
    '',
    ...(services.length === 0 && standing !== 'unknown'
      ? ['  No service takes part yet: idunn region add SERVICE']
      : []),
    ...table(
      services.flatMap((one) => [
        [`  ${one.service}`, one.home ?? '-', stateText(one, style), copyText(one, style)],
        ...[...pastLines(one, nowMs, style), ...lossElsewhere(one)].map((line) => ['', '', '', line]),
      ]),
    ).map((line) => line.trimEnd()),
    ...troubles.map(({ subject, code, detail }) => `${no} ${style.bad(code)}  ${subject}: ${printable(detail)}`),
  ];
}

function bucketText({ bucket: { answerMs, awayForMs, problem } }: RegionAnswer, style: Style): string {
  if (problem === null) return answerMs === null ? 'asking the bucket' : `bucket answers in ${duration(answerMs)}`;
  return `${style.bad(`bucket away for ${span(awayForMs ?? 0)}`)}, so this may be old: ${printable(problem)}`;
}

function machineLines(one: RegionMachineAnswer, region: RegionAnswer, nowMs: number, style: Style): string[] {
  const kept = one.kept.flatMap((data) => [
    `${style.note('keeps')} ${keptText(data)}`,
    `To delete it, run there: idunn region dismiss ${data.service}`,
  ]);
  if (one.state !== 'alive') return [...absenceLines(one, nowMs, style), ...kept];
  const notes = [
    plural(one.services.length, 'service'),
    ...(one.freePercent === null ? [] : [`${Math.round(one.freePercent)} % free`]),
    ...(one.measured === undefined ? [] : [`${roomText(one.measured)} available`]),
    ...(one.name === region.machine ? [style.dim('this machine')] : []),
    ...(region.machines.some(({ format = 1 }) => format > (one.format ?? format)) ? [style.note('older Idunn')] : []),
    ...(one.updating ? [style.note('updating Idunn')] : []),
    ...(one.wanted === 'draining' ? [`${style.note('draining')} until: idunn drain ${one.name} --end`] : []),
  ];
  return [notes.join('  '), ...kept];
}

function absenceLines(machine: RegionMachineAnswer, nowMs: number, style: Style): string[] {
  const { name, state, services, end, routerAnswers } = machine;
  if (state === 'joined') return ['has joined, and has sent no heartbeat yet'];
  if (state === 'unknown') return [style.note('its heartbeat cannot be read')];
  if (end?.ended) return [`${style.bad('off')}, seen at ${when(end.ended.seenMs, nowMs)} by ${end.ended.by}`];
  const silent = style.bad(`silent for ${span(machine.silentForMs)}`);
  if (routerAnswers === true) {
    return [
      `${silent}, but its router answers. Its daemon is down, or cannot reach the bucket.`,
      'On that machine, idunn status says which.',
    ];
  }
  if (services.length === 0) return [`${silent}; it has no service`];
  return [
    `${silent}. It is not confirmed off, so ${services.join(', ')} ${services.length === 1 ? 'waits' : 'wait'}.`,
    ...(end === null ? [] : [`${end.asked.by} asked to turn it off at ${when(end.asked.atMs, nowMs)}.`]),
    `If you know that it is off: idunn region ended ${name}`,
  ];
}

export const keptText = ({ service, path, lastWriteMs }: RegionMachineAnswer['kept'][number]): string =>
  `old data of ${service} in ${path}${lastWriteMs === null ? '' : `, last touched ${dateTimeOf(isoOf(lastWriteMs))}`}`;

function stateText({ state, asleep, wanted, next }: RegionServiceAnswer, style: Style): string {
  const isBad = ['failing', 'unplaced', 'unknown'].includes(state);
  const serving = asleep ? style.dim('asleep') : style.good(state);
  const word = state === 'serving' ? serving : isBad ? style.bad(state) : state;
  const held = wanted === 'running' || wanted === state ? '' : `, ${wanted}`;
  return `${word}${held}${next === null ? '' : ` ${signsOf(style).arrow} ${next}`}`;
}

const COPIES = { fetching: 'fetching to', warm: 'warm copy on', ready: 'ready on', unable: 'no copy on' } as const;

/** Says how old the service's copy is. Returns `null` if its home has reported no copy. */
export function copiedText(service: RegionServiceAnswer): string | null {
  const { storesInServer, storeIn } = service;
  if (storesInServer === 'all') return storeIn ? `its data is in ${storeIn}` : 'its data stays in its database server';
  const age = copyAgeText(service);
  return age !== null && storesInServer ? `${age}, except what is in ${storeIn ?? 'its database server'}` : age;
}

function copyAgeText({ copiedAgoMs, copiedByKind: ages }: RegionServiceAnswer): string | null {
  if (ages !== undefined) return `database copied ${span(ages.databasesAgoMs)} ago, files ${span(ages.filesAgoMs)} ago`;
  return copiedAgoMs === null ? null : `copied ${span(copiedAgoMs)} ago`;
}

function copyText(service: RegionServiceAnswer, style: Style): string {
  if (service.site !== undefined) return `served by ${service.site.servedBy.join(', ') || 'no machine'}`;
  const [{ firstCopy, copies }, copied] = [service, copiedText(service)];
  const percent = typeof firstCopy?.percent === 'number' ? ` ${Math.floor(firstCopy.percent)} %` : ' under way';
  return [
    ...(firstCopy === null ? [] : [style.note(`first copy${percent}`)]),
    ...(copied === null ? [] : [copied]),
    ...copies.map(({ machine, state }) => `${COPIES[state]} ${machine}`),
  ].join('  ');
}

function pastLines(one: RegionServiceAnswer, nowMs: number, style: Style): string[] {
  const { came, copyProblem, stays } = one;
  const how = {
    released: 'moved from',
    ended: 'taken over from',
    rebooted: 'back after a reboot of',
    fenced: 'taken over from the silent',
  } as const;
  return [
    ...(copyProblem === null ? [] : [`${style.bad('copy')}: ${printable(copyProblem)}`]),
    ...one.copies.flatMap(({ machine, problem }) => (problem === null ? [] : [`${machine}: ${printable(problem)}`])),
    ...(one.site?.behind ?? []).flatMap(({ machine, problem }) =>
      problem === null ? [] : [`${style.note(`not on ${machine}`)}: ${printable(problem)}`],
    ),
    ...(stays === null ? [] : [`${style.note('stays')}: ${printable(stays)}`]),
    ...(one.endedRollout === undefined ? [] : [`${style.note('rollout')}: ${printable(one.endedRollout)}`]),
    ...(came === null || one.home === null || nowMs - came.atMs > SHOWN_FOR_MS
      ? []
      : [style.dim(`${how[came.how]} ${came.from} at ${when(came.atMs, nowMs)}`)]),
    ...one.losses
      .filter(({ untilMs }) => nowMs - untilMs < SHOWN_FOR_MS)
      .map(({ machine, fromMs, untilMs, exact }) => {
        const [from, until] = [when(fromMs, nowMs), when(untilMs, nowMs)];
        if (exact && untilMs <= fromMs) return style.dim(`no write of ${machine} was lost at ${from}`);
        const end = exact
          ? `${until} at the latest, when its old data was last touched`
          : `${until}, when it was seen off`;
        return `${style.note('may be lost')}: writes on ${machine} from ${from} until ${end}`;
      }),
  ];
}

/** One line of `drain`, `move` or `rebalance`. */
export function moveLine(move: RegionMoves['moves'][number], style: Style): string {
  const { service, from, to, outcome, note, cut, arrival } = move;
  if (outcome === 'stays') return `${service}  ${style.bad(`stays on ${from}`)}: ${printable(note ?? '')}`;
  const way = `${service} ${signsOf(style).arrow} ${to ?? '?'}`;
  if (outcome === 'planned') return `${way}  planned, from ${from}`;
  if (outcome === 'moving') return `${way}  ${printable(note ?? '')}`;
  const start = arrival === null ? '' : `, ${duration(arrival.startMs)} of it the program’s start`;
  return [
    `${way}  ${style.good('moved')}`,
    cut === null ? `${from} has not reported the pause` : `pause ${duration(cut.cutMs)}${start}`,
    ...(arrival === null ? [] : [bytes(arrival.bytes)]),
    ...(cut === null ? [] : [countsText(cut)]),
  ].join('  ');
}

const countsText = ({ held, failed }: NonNullable<RegionServiceAnswer['cut']>): string =>
  held === null || failed === null
    ? 'held and failed requests unknown'
    : `${plural(held, 'request')} held, ${failed} failed`;
