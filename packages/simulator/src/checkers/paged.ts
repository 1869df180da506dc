import { isOf } from './continuity.ts';
import { stopIntent } from './down.ts';
import { forgottenEvents } from './restored.ts';
import { SILENCE_TOLD_MS } from './silence.ts';
import type { Judged, Violation } from './types.ts';

/** Idunn pages the operator at this many restarts within an hour. A restart that counts is called charged. */
const CHARGED_LIMIT = 6;
const CHARGED_SPAN_MS = 3_600_000;

/**
 * I9: once the restarts within an hour reach the limit, Idunn pages the operator before it tries again. An admitted
 * release that is down for longer than any deployment may take has an open incident.
 */
export const paged = (judged: Judged): readonly Violation[] =>
  Object.keys(judged.shapes).flatMap((target) => [
    ...restartedWithoutPage(judged, target),
    ...downWithoutIncident(judged, target),
  ]);

function restartedWithoutPage({ world, scenario }: Judged, target: string): readonly Violation[] {
  const { deploys, orders, reboots, strikes = [] } = scenario;
  const targetDeploys = deploys.filter((deploy) => deploy.target === target);
  // The operator's restarts, and those after a reboot, are not charged.
  if (targetDeploys.length !== 1 || orders.length > 0 || reboots.length > 0 || strikes.length > 0) return [];
  // The launches of an arrival are not charged either, because their failure is reported to the region.
  if (scenario.home?.target === target) return [];
  // Attempts that were lost with the records are not charged either.
  const forgottenEntries = forgottenEvents(world);
  let admitted = false;
  let isPaged = false;
  const attemptsMs: number[] = [];
  return world.ledger.entries.flatMap((entry): Violation[] => {
    if (entry.kind === 'told-incident' && entry.target === target && entry.code === 'restarted-too-often') {
      isPaged = entry.open;
    }
    if (!isOf(world, entry, target)) return [];
    if (entry.kind === 'told-admitted') admitted = true;
    if (entry.kind !== 'started' || !admitted || forgottenEntries.has(entry)) return [];
    attemptsMs.push(entry.atMs);
    const earlierAttempts = attemptsMs.filter((atMs) => entry.atMs - atMs < CHARGED_SPAN_MS).length - 1;
    if (earlierAttempts < CHARGED_LIMIT || isPaged) return [];
    return [
      {
        of: 'I9',
        atMs: entry.atMs,
        detail: `${target} was restarted ${earlierAttempts} times before, and nobody told`,
      },
    ];
  });
}

/**
 * How long a target may be down without an incident. This exceeds both the time from a deployment's fence to its
 * deadline and the time that an incident takes to open.
 */
const UNREPORTED_LIMIT_MS = 12_000;

function downWithoutIncident({ world, scenario }: Judged, target: string): readonly Violation[] {
  // Nothing can be reported while the whole machine is suspended.
  const oddFaults = [...(scenario.timedFaults ?? []), ...(scenario.strikes ?? [])].map(({ fault }) => fault);
  if (oddFaults.includes('machine-suspended')) return [];

  const openIncidents = new Set<string>();
  const forgottenEntries = forgottenEvents(world);
  let living = 0;
  let admitted = false;
  let downSinceMs: number | null = null;
  // For a machine that is cut off, only its silence can be reported, and that takes longer.
  let isCutOff = false;
  return world.ledger.entries.flatMap((entry): Violation[] => {
    const unreportedMs = downSinceMs === null ? 0 : entry.atMs - downSinceMs;
    if (entry.kind === 'told-incident' && entry.target === target) {
      if (entry.open) openIncidents.add(entry.code);
      else openIncidents.delete(entry.code);
    }
    if (isOf(world, entry, target)) {
      if (entry.kind === 'told-admitted' && !forgottenEntries.has(entry)) admitted = true;
      if (entry.kind === 'started') living += 1;
      if (entry.kind === 'ended') living -= 1;
    }
    if (stopIntent(entry)?.target === target) admitted = false;

    const limitMs = UNREPORTED_LIMIT_MS + (isCutOff ? SILENCE_TOLD_MS : 0);
    if (entry.kind === 'link' && entry.machine === scenario.shapes[target]?.machine) {
      isCutOff = !entry.up;
      downSinceMs = null;
    }

    // The unreported time starts anew after a crash of the engine.
    const isDown = admitted && living === 0 && openIncidents.size === 0;
    downSinceMs = isDown && entry.kind !== 'crash' ? (downSinceMs ?? entry.atMs) : null;
    if (unreportedMs <= limitMs) return [];
    return [{ of: 'I9', atMs: entry.atMs, detail: `${target} was down for ${unreportedMs} ms, and nobody told` }];
  });
}
