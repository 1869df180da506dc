import { posix } from 'node:path';
import { type Facts, textOf } from '../facts.ts';
import { RUNS_A_PROGRAM, setupOf, workersOf } from './beside.ts';
import type { FoundDockerfile } from './dockerfile.ts';
import { lineOf, variable } from './documents.ts';
import { entryOf, linesOf } from './entry.ts';
import { holdsInService } from './image-variables.ts';
import type { DeploymentFile } from './model.ts';

/** A version or a checksum, or what a step downloads. */
const isOfTheBuild = (name: string, value: string, dockerfile: string): boolean =>
  /_(?:VERSION|SHA\d*(?:SUM)?|CHECKSUM)$/.test(name) ||
  (!value.startsWith('/') &&
    (dockerfile.match(/^RUN(?:.*\\\r?\n)*.*/gm) ?? []).some(
      (step) => /\b(?:curl|wget) -/.test(step) && step.match(/(?<=\$\{?)\w+/g)?.includes(name),
    ));
/** The path of a request in a script. */
const REQUEST = /(?:https?:\/\/[^/\n]+|\bpath: *["'])(\/[\w./-]*)/;
/** Only the entry script or the image gave this one a value. */
const UNKNOWN_VARIABLE = /\$(?!\{?(?:PORT|HOST)\b|\{\w+:?-)/;

/** What a Dockerfile says about the app in its image. */
export const asDeploymentFile = ({ path, text, image }: FoundDockerfile): DeploymentFile => ({
  file: path,
  entrypoint: [],
  start: image?.command?.value,
  ports: image?.ports.map(({ value }) => value) ?? [],
  healthcheck: image?.healthcheck ?? undefined,
  volumes: image?.volumes.map(({ value }) => value) ?? [],
  variables: [...(image?.environment ?? [])].flatMap(([name, { value }]) =>
    isOfTheBuild(name, value, text) ? [] : variable(name, value),
  ),
});

/** Translates a file's commands and paths from its container to a release that runs without one. */
export function onHost(
  facts: Facts,
  file: DeploymentFile,
  image: FoundDockerfile['image'],
  port: number | undefined,
): DeploymentFile {
  // A working directory that is a volume holds the data, not the app.
  const isData = [...(file.volumes ?? []), ...(image?.volumes ?? []).map(({ value }) => value)].includes(
    image?.workingDirectory ?? '',
  );
  const top = isData ? null : image?.workingDirectory;
  const within = (text: string): string =>
    text.replaceAll(/(?<=^|[\s='"]|:(?:\/{2,3})?)\/(?!\/)[\w./-]*/g, (path) =>
      `${path}/`.startsWith(`${top}/`) ? `.${path.slice(top?.length)}` : path,
    );
  const here = (line: string): string => within(line).replace(/^\/\S*\//, '');
  const variables = (file.variables ?? []).flatMap(({ name, value, ...rest }) => {
    const listens = /^(?:0\.0\.0\.0)?:\d+$|^0\.0\.0\.0$/.test(value ?? '') || name.endsWith('_PORT');
    const moved =
      value &&
      (listens
        ? value.replace('0.0.0.0', '{endpoint-host}').replace(new RegExp(`\\b${port}$`), '{endpoint-port}')
        : within(value));
    return holdsInService(name) ? { ...rest, name, value: moved } : [];
  });
  const volumes = (file.volumes ?? []).map((path) => posix.join(within(path), '.'));
  if (file.isNative === true) return { ...file, variables, volumes, doubts: [] };
  const entrypoint = file.entrypoint === undefined ? image?.entrypoint : lineOf(file.entrypoint);
  const entry = file.start === undefined ? null : entryOf(facts, `${entrypoint ?? ''} ${file.start}`.trim());
  const command = entry === null || UNKNOWN_VARIABLE.test(entry.command) ? undefined : here(entry.command);
  const setup = entry === null || file.releaseCommand !== undefined ? [] : setupOf(entry);
  // A script that the Procfile runs starts its workers itself.
  const isRun = entry?.scripts.some(({ path }) => textOf(facts, 'Procfile')?.includes(path));
  const workers = entry === null || isRun ? [] : workersOf(facts, entry);
  const taken = [...setup, entry?.migration, entry?.command];
  const isLost = (line: string): boolean =>
    (RUNS_A_PROGRAM.test(line) ||
      line.startsWith('set -- -') ||
      (workers.length === 0 && /\bsupervisord /.test(line))) &&
    !taken.includes(line) &&
    !workers.some(([, command]) => line.includes(command));
  const skipped = (entry?.scripts ?? [])
    .flatMap(linesOf)
    .filter(isLost)
    .map((line) => line.replace(/ *\|\|.*| "\$@"/, '').replace('set --', 'the server with'));
  const left = {
    what: `${entry?.scripts[0]?.path} also runs ${skipped.join('; ')}, which is not carried over`,
    remedy: 'Add what the app needs to the recipe: as a [[step]], as args, to [release_command], or as a [[process]].',
  };
  const release = file.releaseCommand ?? (setup.map(here).join(' && ') || undefined);
  const script = /[\w-]+\.(?:sh|py|[cm]?js|rb)\b/.exec(file.healthcheck?.value ?? '')?.[0];
  const check = facts.texts.find(({ path }) => posix.basename(path) === script);
  return {
    ...file,
    healthPath: file.healthPath ?? (check && REQUEST.exec(linesOf(check).join('\n'))?.[1]),
    start: command,
    releaseCommand: release && here(release),
    processes: [...(file.processes ?? []), ...workers].map(([name, line]) => [
      name,
      here(entryOf(facts, line).command),
    ]),
    volumes,
    variables,
    doubts: skipped.length === 0 ? [] : [left],
  };
}
