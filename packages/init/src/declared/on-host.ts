import { posix } from 'node:path';
import { type Facts, textOf } from '../facts.ts';
import { delegated } from '../guess/unwrap.ts';
import { isBuilt, isWithin } from '../paths.ts';
import type { FoundDockerfile } from './dockerfile.ts';
import { lineOf, variable } from './documents.ts';
import { entryOf, linesOf } from './entry.ts';
import { migrates, USUAL_VOLUME } from './files.ts';
import { holdsInService } from './image-variables.ts';
import type { DeclaredDeployment, DeploymentFile } from './model.ts';
import { UNKNOWN } from './shell-words.ts';

/** Settings of a sidecar in the app's container. They are dropped, or the app might assume that the sidecar runs. */
const OF_A_SIDECAR = /^(?:LITESTREAM|LITEFS|S6|NGINX|SUPERVISORD?)_/;
/** Matches a variable for an extra port of the app. Only the container kept that port private. */
const FURTHER_PORT = /(?:EXPOSE|METRICS|DEBUG|PPROF|INSPECT|ADMIN)_PORT$/;
/** Captures the URL path that a health check's script requests. */
const REQUEST = /(?:https?:\/\/[^/\n]+|\bpath: *["'])(\/[\w./-]*)/;
/** Variables for a login or an address. A script's values for them are wrong outside its container. */
const LOGIN = /(?:HOST|PORT|USER(?:NAME)?|PASS\w*|(?:DB|DATABASE)_NAME)$/;
/**
 * Matches `path` as a command's argument. A settings file below it does not count, because the image or its operator
 * supplies that.
 */
const argumentIn = (path: string): RegExp =>
  new RegExp(`(?<=[ =])${path.replaceAll(/[^\w/-]/g, '.')}(?=[ /]|$)(?!\\S*\\.(?:ya?ml|json|toml|ini|conf)\\b)`, 'g');

/** What a Dockerfile says about the app in its image. */
export const asDeploymentFile = ({ path, image }: FoundDockerfile): DeploymentFile => ({
  file: path,
  entrypoint: [],
  start: image?.command?.value,
  ports: image?.ports.map(({ value }) => value) ?? [],
  healthcheck: image?.healthcheck ?? undefined,
  volumes: image?.volumes.map(({ value }) => value) ?? [],
  variables: [...(image?.environment ?? [])].map(([name, { value }]) => variable(name, value)),
});

/** Translates a file's commands and paths from its container to a release that runs without one. */
export function onHost(
  facts: Facts,
  file: DeploymentFile,
  image: FoundDockerfile['image'],
  all: Pick<DeclaredDeployment, 'port' | 'variables' | 'releaseCommand'>,
): DeploymentFile {
  // A working directory that is a volume holds the data, not the app.
  const isData = [...(file.volumes ?? []), ...(image?.volumes ?? []).map(({ value }) => value)].includes(
    image?.workingDirectory ?? '',
  );
  const appRoot = isData ? null : image?.workingDirectory;
  // If the start delegates to a workspace package, the app runs in that package's folder. Paths must then be relative
  // to that folder.
  const { outer } = facts;
  const packageFolder = outer && delegated(outer.facts, image?.command?.value ?? '') ? outer.folder : null;
  const relativePaths = (text: string): string =>
    text.replaceAll(/(?<=^|[\s='"]|:(?:\/{2,3})?)\/(?!\/)[\w./-]*/g, (path) =>
      !`${path}/`.startsWith(`${appRoot}/`)
        ? path
        : packageFolder
          ? `./${posix.relative(`${appRoot}/${packageFolder}`, path)}`
          : `.${path.slice(appRoot?.length)}`,
    );
  // A program that has an absolute path in the image is called by its bare name.
  const hostLine = (line: string): string => relativePaths(line).replaceAll(/(?<=^|&& )\/\S*\//g, '');

  const known = [
    ['DATABASE_URL', UNKNOWN] as const,
    ...[...(image?.environment ?? [])].map(([name, { value }]) => [name, value] as const),
    ...all.variables.flatMap(({ name, value, isRequired }) =>
      value || isRequired ? [[name, value ?? UNKNOWN] as const] : [],
    ),
  ];
  const follow = (line: string) => entryOf(facts, line, known, image?.workingDirectory);
  const entrypoint = file.entrypoint === undefined ? image?.entrypoint : lineOf(file.entrypoint);
  const entry = file.start === undefined || file.isNative ? null : follow(`${entrypoint ?? ''} ${file.start}`.trim());

  const exported = (entry?.exported ?? [])
    .map(([name, value]) => ({
      ...variable(name, value),
      where: entry?.scripts.findLast(({ text }) => text.includes(name))?.path ?? file.file,
    }))
    .filter(
      ({ name, value }) =>
        value !== null &&
        !LOGIN.test(name) &&
        !/localhost|127\.0\.0\.1/.test(value) &&
        new Map(known).get(name) !== value,
    );

  const stated = [...exported, ...(file.variables ?? [])];
  const dropped = stated.flatMap(({ name, value }) =>
    value && (OF_A_SIDECAR.test(name) || (FURTHER_PORT.test(name) && value !== `${all.port?.value}`)) ? name : [],
  );
  const what = `${file.file} sets ${dropped.join(', ')}, for a sidecar or a private port, which is not carried over`;
  const doubts = dropped.length === 0 ? [] : [{ what, remedy: 'If the app needs one, give it with idunn env set.' }];

  const variables = stated.flatMap(({ name, value, ...rest }) => {
    const isAddress = /^(?:0\.0\.0\.0)?:\d+$|^0\.0\.0\.0$/.test(value ?? '') || name.endsWith('_PORT');
    const moved =
      value &&
      (isAddress
        ? value.replace('0.0.0.0', '{endpoint-host}').replace(new RegExp(`\\b${all.port?.value}$`), '{endpoint-port}')
        : relativePaths(value));
    return !holdsInService(name) || dropped.includes(name) ? [] : { ...rest, name, value: moved };
  });

  // If only the start command's arguments name a volume, they are rewritten to name a folder beside the code. That
  // folder then becomes a store.
  let start = entry === null ? undefined : hostLine(entry.command);
  const volumes = (file.volumes ?? []).map((path) => posix.join(relativePaths(path), '.'));
  for (const path of new Set([...volumes, ...(start?.match(USUAL_VOLUME) ?? [])])) {
    const [name, asArgument] = [posix.basename(path), argumentIn(path)];
    const isTaken = facts.tracked.some((one) => isWithin(one, name)) || known.some(([, one]) => one.includes(path));
    if (!path.startsWith('/') || isTaken || isBuilt(name) || !start?.match(asArgument)) continue;
    start = start.replaceAll(asArgument, `./${name}`);
    volumes.splice(volumes.includes(path) ? volumes.indexOf(path) : volumes.length, 1, name);
  }
  if (file.isNative === true) return { ...file, variables, volumes, doubts };

  const setup = entry?.setup ?? [];
  // A script that the Procfile runs starts its workers itself.
  const isRun = entry?.scripts.some(({ path }) => textOf(facts, 'Procfile')?.includes(path));
  const workers = entry === null || isRun ? [] : entry.workers;
  const replaced =
    all.releaseCommand === null ? [] : setup.filter((one) => one !== setup.find(migrates) && !one.startsWith('cd '));
  const skipped = [...replaced, ...(entry?.lost ?? [])];
  const skippedDoubt = {
    what: `${entry?.scripts.at(-1)?.path ?? file.file} also runs ${skipped.join('; ')}, which is not carried over`,
    remedy: 'Add what the app needs to the recipe: as a [[step]], as args, to [release_command], or as a [[process]].',
  };

  const release = file.releaseCommand ?? (setup.map(hostLine).join(' && ') || undefined);
  const script = /[\w-]+\.(?:sh|py|[cm]?js|rb)\b/.exec(file.healthcheck?.value ?? '')?.[0];
  const check = facts.texts.find(({ path }) => posix.basename(path) === script);
  return {
    ...file,
    healthPath: file.healthPath ?? (check && REQUEST.exec(linesOf(check).join('\n'))?.[1]),
    start,
    releaseCommand: release && hostLine(release),
    processes: [...(file.processes ?? []), ...workers].map(([name, line]) => [name, hostLine(follow(line).command)]),
    volumes,
    variables,
    doubts: skipped.length === 0 ? doubts : [skippedDoubt, ...doubts],
  };
}
