// Merges what an app's deployment files and Dockerfile declare into one description of how it runs in production.

import { TEMPORARY_VOLUME } from '@idunn/kernel/dockerfile';
import { composeReader } from '../compose/files.ts';
import type { Facts } from '../facts.ts';
import { nameOfImage } from '../names.ts';
import { type DeploymentFiles, deploymentFiles } from './deployments.ts';
import { dockerfilesOf, type FoundDockerfile } from './dockerfile.ts';
import { TOOL_CACHE } from './files.ts';
import {
  type DeclaredDeployment,
  type DeclaredVariable,
  type DeploymentFile,
  isComposed,
  type Stated,
} from './model.ts';
import { asDeploymentFile, onHost } from './on-host.ts';
import { withoutScriptVariables } from './script-variables.ts';
import { migrationScript } from './scripts.ts';

export const LOCAL_URL =
  /(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\])(?::(\d+|\$\w+|\$\{[^}]*\})?)?(\/[\w./~%?=-]*)?/;
const SERVERS = { postgres: /postg|pgvector|timescale/, mysql: /mysql|mariadb|jawsdb|cleardb/, redis: /redis|valkey/ };

export interface ExistingDeployment extends DeploymentFiles {
  /** The Dockerfile that best suits production comes first. */
  readonly dockerfiles: readonly FoundDockerfile[];
  readonly declared: DeclaredDeployment;
}

/** Caches the result of `deploymentOf`, which most guesses call, so that the files are parsed only once. */
const deploymentCache = new WeakMap<Facts, ExistingDeployment>();

export function deploymentOf(facts: Facts): ExistingDeployment {
  const cached = deploymentCache.get(facts);
  if (cached !== undefined) return cached;

  const { server, platform, files, doubts } = deploymentFiles(facts);
  const dockerfiles = dockerfilesOf(facts, platform);
  const appDockerfile = dockerfiles.find(
    (dockerfile) => dockerfile.isOfApp && dockerfile.context === '.' && !dockerfile.isForDevelopment,
  );
  // A service that is built from another folder is another program.
  const appFiles = [
    ...files.filter(({ build }) => (build?.context ?? '.') === '.'),
    ...(appDockerfile ? [asDeploymentFile(appDockerfile)] : []),
  ];

  const written = merged(appFiles);
  const hostFiles = appFiles.map((file) => onHost(facts, file, appDockerfile?.image ?? null, written));
  const forHost = merged(hostFiles);
  const { variables, doubts: unread } = withoutScriptVariables(
    facts,
    appDockerfile?.image?.command?.value ?? '',
    forHost.variables,
  );
  const declared = {
    ...forHost,
    variables,
    releaseCommand: forHost.releaseCommand ?? (server?.service ? null : migrationScript(facts)),
    doubts: [...doubts, ...unread, ...hostFiles.flatMap((file) => file.doubts ?? [])],
  };
  const deployment = { server, platform, files, doubts, dockerfiles, declared };
  deploymentCache.set(facts, deployment);
  return deployment;
}

/** What the app's deployment files declare for production, merged and adapted to a build without a container. */
export const declaredOf = (facts: Facts): DeclaredDeployment => deploymentOf(facts).declared;

/** Whether a compose file or Kamal's file runs the app. Such a file lists all of the app's variables and servers. */
export const isComplete = (facts: Facts): boolean => deploymentOf(facts).server?.service !== undefined;

/** What Compose needs to read the app's project. `null` without one. */
export function composeSources(facts: Facts) {
  const { platform } = deploymentOf(facts);
  if (!platform?.project || !isComposed(platform)) return null;
  const { name, files, sources } = platform.project;
  return { file: platform.file, name, files, texts: sources.flatMap((path) => composeReader(facts)(path) ?? []) };
}

/** The Dockerfile that builds the app in the inspected directory, for a server. */
export const usedDockerfile = (facts: Facts): FoundDockerfile | undefined =>
  deploymentOf(facts).dockerfiles.find(({ isOfApp, isForDevelopment }) => isOfApp && !isForDevelopment);

/** Merges the files. For each fact, the first file that has it wins. */
export function merged(files: readonly DeploymentFile[]): Omit<DeclaredDeployment, 'doubts'> {
  const collect = <T>(pick: (file: DeploymentFile) => readonly T[] | T | undefined): readonly Stated<T>[] =>
    files.flatMap((file) => ([pick(file) ?? []].flat() as T[]).map((value) => ({ value, where: file.file })));
  const uniqueBy = <T>(list: readonly T[], key: (one: T) => string): readonly T[] =>
    [...Map.groupBy(list, key).values()].flatMap((group) => group.slice(0, 1));
  const { file: where = '', processes = [] } = files.find((file) => file.processes?.length) ?? {};
  const variables = files.flatMap(({ file: where, variables = [], others = [] }) =>
    variables.map((variable) => {
      // The address of another service of the file does not exist under Idunn, so the operator must supply one.
      const hosts = /HOST|SERVER|ADDR|:\/\/|:\d/i.test(`${variable.name} ${variable.written}`)
        ? variable.written?.split(/[@/:,]/)
        : [];
      const namesOtherService = others.some(({ name }) => hosts?.some((host) => `-${host}`.endsWith(`-${name}`)));
      return { where, ...variable, ...(namesOtherService && { value: null, isRequired: true }) };
    }),
  );

  // An example only names a variable, so any file that says more comes first.
  const weight = (variable: DeclaredVariable): number =>
    variable.isGenerated ? 0 : variable.value !== null || variable.isRequired ? 1 : 2;
  return {
    start: collect((file) => file.start)[0] ?? null,
    releaseCommand: collect((file) => file.releaseCommand)[0] ?? null,
    processes: processes.map(([name, value]) => ({ name, value, where })),
    port: collect((file) => file.ports).find(({ value }) => value !== 443 && value !== 22) ?? null,
    healthPath: collect((file) => file.healthPath ?? pathOf(file.healthcheck?.value ?? ''))[0] ?? null,
    volumes: uniqueBy(
      collect((file) => file.volumes),
      ({ value }) => value,
    ).filter(({ value }) => !TEMPORARY_VOLUME.test(value) && !TOOL_CACHE.test(value)),
    variables: uniqueBy(
      variables.toSorted((one, other) => weight(one) - weight(other)),
      ({ name }) => name,
    ),
    servers: collect((file) => file.others?.map(({ image }) => serverOf(image))),
  };
}

export const serverOf = (image: string): string =>
  Object.entries(SERVERS).find(([, pattern]) => pattern.test(image))?.[0] ?? nameOfImage(image);

/** A port that a script puts into a URL, as in `':' + port + '/up'` or `:{port}/up`. */
const COMPUTED_PORT = /(?<=:)(?:["'\\]+ *\+[^+]*\+ *["'\\]+|\{[^}]*\})(?=\/)/g;
/** What follows a URL to which nothing is appended. */
const URL_END = /^(?:$|[\s;|&)]|["'`\\]+(?!["'`\\$]| *[+%]))/;

/**
 * Whether a health check is fully described by its path: it makes one request, sends no header, login or body, and does
 * not inspect the answer.
 */
export const isPlainCheck = (check: string): boolean =>
  !/\s-\w*[HuXd]\b|header|--(?:http-)?(?:user|password|data|request)|\S@|&&|\b(?:grep|jq)\b|:\/\/.*:\/\//s.test(check);

/** The path that a health check asks for, if it speaks HTTP and its URL can be read whole. */
export function pathOf(written: string): string | undefined {
  const check = written.replaceAll(COMPUTED_PORT, '0');
  const urls = /\b(?:curl|wget|https?)\b/.test(check) ? [...check.matchAll(new RegExp(LOCAL_URL, 'g'))] : [];
  // A match with a path is preferred, because a header or an option may mention just the host.
  const url =
    urls.find((match) => match[2]) ?? urls.find((match) => match[1] || /(?:\/\/| )$/.test(check.slice(0, match.index)));
  const isWhole = url !== undefined && URL_END.test(check.slice(url.index + url[0].length));
  return isWhole && !/\bpath["']?:/.test(check) ? (url[2] ?? '/') : undefined;
}
