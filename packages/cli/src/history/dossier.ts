import type { DossierAnswer, PlanAnswer, SealedReleaseAnswer } from '@idunn/client';
import { projectOf } from '@idunn/schemas/traits';
import { IMAGE, PUSHED, prebuiltRows, programOf, startOf, wordOf } from '../deploy/render-plan.ts';
import { bytes, duration, plural } from '../render/format.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';
import { credentialOf, secretOf } from '../secrets/render.ts';

export type SectionRow = readonly [name: string, text: string];

/** Renders a release's dossier: its source, build, seal, launch and running process. Digests are shown in full. */
export function renderDossier(dossier: DossierAnswer, style: Style): string[] {
  const { plan, release } = dossier;
  return [
    ...section('Source', sourceRows(plan), style),
    ...section('Build', [...prebuiltRows(plan, String), ...buildRows(plan, release)], style),
    ...section('Seal', sealRows(dossier, style), style),
    ...section('Launch', launchRows(plan), style),
    ...section('Process', processRows(dossier, style), style),
  ];
}

export const section = (name: string, rows: readonly SectionRow[], style: Style): string[] =>
  rows.length === 0 ? [] : ['', style.bold(name), ...table(rows.map(([key, text]) => [`  ${style.dim(key)}`, text]))];

function sourceRows({ source, launch, package: packaged }: PlanAnswer): SectionRow[] {
  const project = projectOf(launch);
  if (source.origin === IMAGE) return [['image', `${source.ref}@sha256:${source.commit}`]];
  return [
    ['origin', source.origin === PUSHED ? `pushed from a clone (${source.selection})` : source.origin],
    ...(source.origin === PUSHED ? [] : [['ref', `${source.ref} (${source.selection})`] satisfies SectionRow]),
    ...(source.credentials ?? []).map((secret): SectionRow => ['read with', credentialOf(secret)]),
    ...(packaged === undefined ? [] : [['package', packaged.digest] satisfies SectionRow]),
    ['commit', source.commit],
    ['tree', source.tree],
    project === null
      ? ['recipe', `${source.recipePath}  ${source.recipeDigest}`]
      : ['files', project.dockerfile ?? project.files.join(', ')],
    ...source.gitlinks.map(
      ({ path, commit, origin }): SectionRow => ['submodule', `${path} at ${commit} of ${origin}`],
    ),
  ];
}

function buildRows({ inputs, steps }: PlanAnswer, { artifacts, longLists, build }: SealedReleaseAnswer): SectionRow[] {
  return [
    ...inputs.map(({ id, url, sha256 }): SectionRow => ['input', `${id}  ${sha256}  ${url}`]),
    ...steps.map(
      ({ id, stage, argv, cwd, timeoutMs }): SectionRow => [
        stage,
        `${id}: ${argv.join(' ')} (in ${cwd}, at most ${duration(timeoutMs)})`,
      ],
    ),
    ...artifacts.map(({ id, kind, digest, files }): SectionRow => {
      const longList = longLists?.find((list) => list.id === id);
      const size = longList?.bytes ?? files.reduce((sum, file) => sum + file.bytes, 0);
      return [
        'artifact',
        `${id}  ${digest}  ${kind}, ${plural(longList?.files ?? files.length, 'file')}, ${bytes(size)}`,
      ];
    }),
    ['build', `${build}, the same in every fleet`],
  ];
}

function sealRows(
  { plan, release, sealedAt, transaction, directory, receipt }: DossierAnswer,
  { isBrief }: Style,
): SectionRow[] {
  const meaning = isBrief
    ? 'the record that it was ready to go live'
    : 'the observer’s receipt that it was admitted on';
  const sealer = (plan.prebuilt ?? plan.package) === undefined ? 'builder' : 'sealer';
  return [
    ['release', release.release],
    ['installed', directory],
    ['plan', release.plan],
    ['binding', release.bindingDigest],
    [sealer, release.sealedBy],
    ['provenance', `${release.provenance}, signed by the ${sealer}`],
    ['sealed', `${sealedAt} in ${transaction}`],
    ...(receipt === null ? [] : [['ready', `${receipt}, ${meaning}`] as const]),
  ];
}

function programRows(launch: PlanAnswer['launch']): SectionRow[] {
  const project = projectOf(launch);
  if (project === null) return [['program', programOf(launch)]];
  const { services, grants } = project;
  return [
    ...services.map(
      ({ name, image, isOneOff }): SectionRow => [
        'container',
        `${name}: ${image ?? 'built'}${isOneOff ? ', runs once' : ''}`,
      ],
    ),
    ['grants', grants.join(', ')],
  ];
}

function launchRows(plan: PlanAnswer): SectionRow[] {
  const { launch, health, state, route } = plan;
  const words = launch.args.map(wordOf);
  return [
    ...programRows(launch),
    ...(launch.program.kind === 'interpreter' ? [['interpreter', launch.program.digest] as const] : []),
    ...(words.length === 0 ? [] : [['args', words.join(' ')] as const]),
    ...Object.entries(launch.environment).map(
      ([name, value]): SectionRow => ['variable', `${name} = ${wordOf(value)}`],
    ),
    ...launch.secrets.map((secret): SectionRow => ['secret', secretOf(secret)]),
    ['start', projectOf(launch) === null ? startOf(plan) : 'changed containers are replaced'],
    ['health', health.kind === 'idunn' ? 'it signs its own presence' : `asked every ${duration(health.intervalMs)}`],
    ['state', state === null ? 'none' : `${state.stateId} (${state.schema}) in ${state.root}, fence ${state.fence}`],
    ['route', route === null ? 'none' : `${route.name} on ${route.listen.host}:${route.listen.port}`],
  ];
}

/** The running process, with each digest compared to the sealed one. */
function processRows({ process, release }: DossierAnswer, style: Style): SectionRow[] {
  if (process === null) return [];
  const signs = signsOf(style);
  const { observed, because, pid, startTime, controlGroup, endpoint } = process;
  const digestRows = (name: string, actual: string | null, sealed: string | null): SectionRow[] => {
    if (actual === null) return [];
    const same = actual === sealed;
    const mark = same ? style.good(`${signs.yes} as sealed`) : style.bad(`${signs.no} sealed was ${sealed ?? 'none'}`);
    return [[name, `${actual}  ${mark}`]];
  };
  const state =
    observed === 'seen'
      ? `pid ${pid}, start ${startTime}`
      : observed === 'absent'
        ? style.bad(`${signs.no} pid ${pid} is gone`)
        : style.note(`${signs.doubt} pid ${pid}: ${because ?? 'unknown'}`);
  return [
    ['observed', state],
    ...digestRows('executable', process.executable, release.executableDigest),
    ...digestRows('entry', process.entry, release.entry?.digest ?? null),
    ...(process.argv === null ? [] : [['argv', process.argv] as const]),
    ...(controlGroup === null ? [] : [['group', controlGroup] as const]),
    ...(endpoint === null ? [] : [['endpoint', `${endpoint.host}:${endpoint.port}`] as const]),
  ];
}
