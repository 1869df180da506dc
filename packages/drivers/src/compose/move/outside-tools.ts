// Finds the tools that would go on starting the old project, or backing up its data, after a take-over.
import { consentTo, holdsNoData, isWithin, type Question } from '@idunn/kernel';
import type { WithEngine } from '../run/engine-api.ts';
import {
  allContainers,
  type ListedContainer,
  nameOf,
  PLAIN_LABEL,
  type PlainContainer,
  plainContainer,
  plainProjectOf,
} from './plain-project.ts';

const BACKUP_TOOL = /backup|backrest|restic|borg|kopia|duplica(?:ti|cy)|duplicity|rclone|rsnapshot/i;
/** Without this option, Watchtower starts no stopped container. */
const REVIVES = /^(?:--revive-stopped(?:=true)?|WATCHTOWER_REVIVE_STOPPED=(?:true|1))$/i;

/** The tool that deployed a container, and may do so again at a push or on a schedule. Pure. */
export function managerOf({ labels }: Pick<PlainContainer, 'labels'>): string | null {
  const directory = labels[PLAIN_LABEL.directory] ?? '';
  if ('coolify.managed' in labels) return 'Coolify';
  if (isWithin(directory, '/etc/dokploy')) return 'Dokploy';
  return /^\/data\/compose\/\d+/.test(directory) ? 'Portainer' : null;
}

interface TakeOver {
  readonly target: string;
  readonly from: string;
  readonly containers: readonly PlainContainer[];
  /** The host paths and external volumes that the new project uses where they are. */
  readonly shared: readonly string[];
}

/** If Docker does not answer, the rehearsal reports that. */
export async function outsideToolQuestions(context: WithEngine, takeOver: TakeOver): Promise<readonly Question[]> {
  const { target, from, containers } = takeOver;
  const all = containers.length === 0 ? null : await allContainers(context);
  if (!all?.ok) return [];
  const others = all.value.filter((one) => one.State === 'running' && plainProjectOf(one) !== from);
  const managers = new Set([
    ...containers.flatMap((one) => managerOf(one) ?? []),
    ...(await revivers(context, others)),
  ]);
  const copied = copiedPaths(takeOver);
  return [
    ...[...managers].map((name) => ({
      consent: consentTo('outside-tool', name.toLowerCase()),
      danger: `${name} may start ${from} again beside ${target}, and visitors would then write to the old data.`,
    })),
    ...others
      .filter((other) => reads(other, copied))
      .map((other) => ({
        consent: consentTo('outside-tool', nameOf(other)),
        danger: `The container ${nameOf(other)} would go on reading the old data of ${from}, not that of ${target}.`,
      })),
  ];
}

async function revivers(context: WithEngine, running: readonly ListedContainer[]): Promise<readonly string[]> {
  const names: string[] = [];
  for (const other of running.filter(({ Image }) => Image.includes('watchtower'))) {
    const read = await plainContainer(context, other.Id);
    const settings = [...other.Command.split(' '), ...(read.ok ? read.value.environment : [])];
    if (settings.some((one) => REVIVES.test(one))) names.push(nameOf(other));
  }
  return names;
}

/** The paths on the machine whose data goes on changing elsewhere after the take-over. */
function copiedPaths({ containers, shared }: TakeOver): readonly string[] {
  return containers
    .flatMap(({ mounts }) => mounts)
    .filter(({ Name, Source, RW }) => RW && Source !== '' && !shared.includes(Name ?? Source))
    .filter(({ Type, Source }) => Type === 'volume' || (Type === 'bind' && !holdsNoData(Source)))
    .map(({ Source }) => Source);
}

/**
 * Monitors mount the whole disk too, so a folder above the data counts only for a backup tool. A container that can
 * write to the data itself is no question: the rehearsal refuses it.
 */
function reads(other: ListedContainer, paths: readonly string[]): boolean {
  const isBackupTool = BACKUP_TOOL.test(`${other.Image} ${nameOf(other)}`);
  return (other.Mounts ?? []).some(({ Source, RW }) =>
    paths.some((path) =>
      isWithin(Source, path) ? !RW : isBackupTool && Source !== '' && isWithin(path, Source.replace(/\/$/, '')),
    ),
  );
}
