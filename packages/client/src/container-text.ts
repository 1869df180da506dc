import type {
  BackupAnswer,
  ContainerStatus,
  LargeFolder,
  ProjectStatus,
  TargetStatus,
  WebsiteStatus,
} from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import { bytes } from './sizes.ts';

type Container = DeepReadonly<ContainerStatus>;
type Status = DeepReadonly<TargetStatus>;

/** The containers that a status lists. A service whose processes run beside its main program has none. */
export const containersIn = (status: Pick<Status, 'project'> | undefined): readonly Container[] =>
  status?.project?.containers ?? [];

/** The names by which logs can be chosen: one for each process type. */
export function processNamesIn(status: Pick<Status, 'project' | 'lease' | 'admitted' | 'jobs'>): readonly string[] {
  const { project, lease, admitted, jobs = [] } = status;
  const processes = project?.containers.map(({ service }) => service) ?? [
    'main',
    ...(lease ? ['migration'] : []),
    ...(admitted?.companions ?? []).map(({ name }) => name),
  ];
  return [...new Set([...processes, ...jobs.map(({ job }) => job)])];
}

/** A container's state and health in a few words, as in `running, healthy`. */
export function containerState({ state, health, exitCode, isOneOff }: Container): string {
  if (state === 'exited') return `exited with code ${exitCode}`;
  if (state === 'absent') return isOneOff ? 'runs at each deployment' : 'not running';
  if (state === 'created') return 'not started';
  return health === null ? state : `${state}, ${health}`;
}

export const containerImage = ({ image, imageId }: Container): string =>
  image?.replace(/(@sha256:\w{12})\w+$/, '$1') ?? `built ${imageId?.replace('sha256:', '').slice(0, 12) ?? ''}`.trim();

export const containerPorts = ({ isWebsite, ports }: Container): string =>
  [
    ...(isWebsite ? ['website'] : []),
    ...ports.map(({ listen, port, protocol }) => `${listen}->${port}${protocol === 'tcp' ? '' : `/${protocol}`}`),
  ].join(', ');

/** What keeps visitors out of a website, as in `password, only 10.0.0.0/8`. */
export const websiteProtection = ({
  hasPassword,
  hasLogin,
  allow,
}: Pick<DeepReadonly<WebsiteStatus>, 'hasPassword' | 'allow'> & { readonly hasLogin?: boolean }): string =>
  [hasPassword && 'password', hasLogin && 'login', allow && `only ${allow.join(', ')}`].filter(Boolean).join(', ') ||
  'open';

export const unprotectedText = (paths: readonly string[]): string => `No backup holds ${paths.join(', ')}.`;

const OFFSITE_IS_NEEDED = 'A real backup needs an off-site place, which idunn offsite init sets up.';

/** Says how snapshots and local backups hold a large folder, and what they therefore bring back. */
export function largeFolderText({
  name,
  heldAs,
  files,
  bytes: size,
  edited,
  isOftenEdited,
}: DeepReadonly<LargeFolder>): string {
  if (heldAs === 'copy' && files === 0)
    return isOftenEdited
      ? `${name} is copied, because files such as ${edited[0]} change in place.`
      : `${name} is copied.`;
  const folder = files === 0 ? name : `${name} (${bytes(size)} in ${files} ${files === 1 ? 'file' : 'files'})`;
  const holders = 'Snapshots, and backups on the same disk,';
  const offsite = 'Only an off-site backup survives the disk.';
  if (heldAs === 'copy') return `${holders} share one copy of ${folder}. ${offsite}`;
  if (heldAs === 'clone') return `${holders} share the blocks of ${folder}. ${offsite}`;
  const more = edited.length > 1 ? ` and ${edited.length - 1} more` : '';
  const inPlace = isOftenEdited
    ? 'The app changes many in place, and the binding accepts that.'
    : `Idunn has seen that of ${edited[0]}${more}, and copies those.`;
  return [
    `No copy of ${folder} fits on the disk, so Idunn keeps only hard links to it, which are no backup.`,
    'They bring back a deleted or replaced file, but not one that is changed in place.',
    ...(edited.length > 0 ? [inPlace] : []),
    OFFSITE_IS_NEEDED,
  ].join(' ');
}

/** Says that a project's backups lack what it stores in the services that it links to. Empty if it has no link. */
export function linkedDataNotes({
  target,
  project,
  dependencies = [],
}: Pick<TargetStatus, 'target' | 'project' | 'dependencies'>): string[] {
  const providers = new Set(dependencies.flatMap(({ provider }) => (provider === target ? [] : (provider ?? []))));
  if (project === undefined || providers.size === 0) return [];
  return [`A backup, a restore or an undo of ${target} leaves out what it stores in ${[...providers].join(', ')}.`];
}

/** Sentences on a project's images: tags that name another image now, and images that no registry has. */
export function imageNotes(target: string, project: DeepReadonly<ProjectStatus> | undefined): readonly string[] {
  const { movedTags = {}, imagesInNoRegistry = [] } = project ?? {};
  const names = imagesInNoRegistry.join(', ');
  const copied = `No registry is known to have ${names}. Idunn keeps a copy, also in each backup.`;
  return [
    ...Object.keys(movedTags).map((tag) => `${tag} now names another image. To deploy it, run: idunn up ${target}`),
    ...(imagesInNoRegistry.length > 0 ? [copied] : []),
  ];
}

/** Whether a log line comes from a Compose container. The line's `process` then names the Compose service. */
export const isOfContainer = ({ activation }: { readonly activation: string }): boolean =>
  activation.startsWith('container-');

/** Sentences that say what even an exact backup of a Compose project does not contain. */
export const backupLimits = ({ project, linked }: Pick<BackupAnswer, 'project' | 'linked'>): readonly string[] => [
  ...(typeof project?.frozenMs === 'number'
    ? ['It holds what the app had saved to disk, and nothing that was only in memory.']
    : []),
  ...(linked === undefined || linked.liveBytes === 0
    ? []
    : [
        `It is no backup of ${bytes(linked.liveBytes ?? linked.bytes)} that it holds only as hard links to the ` +
          `live files. ${OFFSITE_IS_NEEDED}`,
      ]),
  ...(project?.unprotected.length ? [unprotectedText(project.unprotected)] : []),
];
