import type { Status, TargetStatus } from '@idunn/client';
import { OBSERVER } from '@idunn/client';
import { renderBatch } from '../batches/render.ts';
import { machineTable } from '../machines/render.ts';
import { renderRegion } from '../region/render.ts';
import { ago, plural } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';
import { incidentText, renderTarget } from './render-target.ts';

/**
 * The human-readable fleet status: a heading, then each target with Expected, Present and Ready of each incarnation
 * side by side (I4).
 */
export function renderStatus(status: Status, foundBy: string, nowMs: number, style: Style): string[] {
  const { fleet, machine, directory, daemon, region } = status;
  return [
    `${style.bold(fleet)} on ${machine}  ${style.dim(`${directory} (${foundBy})`)}`,
    style.dim(
      `daemon ${daemon.version}, pid ${daemon.pid}, since ${ago(daemon.startedAt, nowMs)}${separationText(status)}`,
    ),
    ...fleetLines(status, nowMs, style),
    ...targetsHere(status).flatMap((target) => ['', ...renderTarget(target, nowMs, style)]),
    ...(status.targets.length === 0 && region === undefined
      ? ['', 'No target yet: add a file under bindings in the fleet’s directory.']
      : []),
  ];
}

/** Whether a service has moved to another machine. It is then shown in the region's lines, and not as down. */
const isAway = ({ target, admitted, transaction }: TargetStatus, { region }: Status): boolean =>
  (admitted ?? transaction) === null &&
  region?.services.some(({ service, home }) => service === target && home !== region.machine) === true;

/** The targets on this machine, ordered so that each app is followed by its parts. */
export function targetsHere(status: Status): TargetStatus[] {
  const here = status.targets.filter((entry) => !isAway(entry, status));
  const apps = Map.groupBy(here, ({ target, partOf }) => partOf ?? target);
  return [...apps.values()].flatMap((appAndParts) =>
    appAndParts.toSorted((a, b) => Number('partOf' in a) - Number('partOf' in b)),
  );
}

/** The lines that are not about one target of this machine. */
export function fleetLines(status: Status, nowMs: number, style: Style): string[] {
  const { region, machines } = status;
  const incidentDetails = [status, ...status.targets].flatMap(({ incidents }) => incidents).map(({ detail }) => detail);
  const awayIncidents = status.targets.filter((one) => isAway(one, status)).flatMap(({ incidents }) => incidents);
  return [
    ...faultLines(status, style),
    ...fleetIncidentLines(status, nowMs, style),
    ...(region === undefined ? [] : ['', ...renderRegion(region, incidentDetails, nowMs, style)]),
    ...(machines === undefined ? [] : ['', ...machineTable(machines, nowMs, style)]),
    ...awayIncidents.map((one) => `${style.bad(signsOf(style).no)} ${one.subject}  ${incidentText(one, nowMs, style)}`),
    ...(status.batches ?? []).flatMap((batch) => ['', ...renderBatch(batch, nowMs, style)]),
  ];
}

/** Lists the faults in the fleet's files. They affect only the next command: running services keep their plans. */
function faultLines({ faults }: Status, style: Style): string[] {
  if (faults.length === 0) return [];
  const sign = style.bad(signsOf(style).no);
  return [
    '',
    `${sign} ${plural(faults.length, 'fault')} in the fleet’s files; idunn plan SERVICE shows each with its line`,
    ...faults.map(({ file, line, column, message }) => `  ${file}:${line}:${column}: ${message}`),
  ];
}

/** Incidents that affect all targets, or something that they depend on. */
function fleetIncidentLines({ incidents }: Status, nowMs: number, style: Style): string[] {
  if (incidents.length === 0) return [];
  return [
    '',
    ...incidents.map((incident) => `${style.bad(signsOf(style).no)} ${incidentText(incident, nowMs, style)}`),
  ];
}

const SEPARATIONS = {
  'same-user': 'leases and seals protect against crashes and bugs only: some programs share a user',
  'user-per-target': 'each target runs as its own user; a candidate may have its incumbent’s',
  'user-per-workload': 'each workload runs as its own user',
} as const satisfies Record<Status['separation'], string>;

/**
 * Shown only if a service is admitted. Otherwise the daemon reports the weakest separation, which describes no program.
 */
const separationText = ({ separation, targets }: Status): string =>
  targets.some(({ target, admitted }) => target !== OBSERVER && admitted !== null)
    ? `; ${SEPARATIONS[separation]}`
    : '';
