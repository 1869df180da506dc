import { posix } from 'node:path';
import {
  assignments,
  type BuildStage,
  type Dockerfile,
  DockerfileFault,
  expand,
  expandWords,
  type Instruction,
  jsonWords,
} from '@idunn/kernel/dockerfile';
import { COMMAND_CHARACTERS } from '../guess/procfile.ts';
import { lineOf } from './documents.ts';
import type { Stated } from './model.ts';

/** What a Dockerfile declares about its image. The base image's settings are unknown before the build. */
export interface Described {
  /** The repository of the base image; `null` for `scratch`. */
  readonly base: string | null;
  readonly environment: ReadonlyMap<string, Stated<string>>;
  readonly workingDirectory: string;
  /** The name of the stage that is built. */
  readonly stage: string;
  readonly ports: readonly Stated<number>[];
  readonly volumes: readonly Stated<string>[];
  readonly user?: string | undefined;
  readonly entrypoint: string | null;
  /** `ENTRYPOINT` and `CMD` as one shell line. */
  readonly command: Stated<string> | null;
  readonly healthcheck: (Stated<string> & { readonly argv: readonly string[] }) | null;
}

/** The wanted stage, preceded by the stages that it is built on. */
export const lineage = (stage: BuildStage): readonly BuildStage[] =>
  stage.base.kind === 'stage' ? [...lineage(stage.base.stage), stage] : [stage];

export function describe({ wanted, globals }: Dockerfile, file: string, args: ReadonlyMap<string, string>): Described {
  const stages = lineage(wanted);
  const [environment, variables] = [new Map<string, Stated<string>>(), new Map<string, string>()];
  const [ports, volumes] = [[] as Stated<number>[], [] as Stated<string>[]];
  const last = new Map<string, Stated<string>>();
  let workingDirectory = '/';
  const take = (one: Instruction): void => {
    const where = `${file}:${one.line}`;
    if (['CMD', 'ENTRYPOINT'].includes(one.keyword) && one.text.length > COMMAND_CHARACTERS)
      throw new DockerfileFault(one.line, `its command is longer than ${COMMAND_CHARACTERS} characters`);
    const list = jsonWords(one.text);
    const words = expandWords(list?.map((word) => JSON.stringify(word)).join(' ') ?? one.text, variables, one.line);
    switch (one.keyword) {
      case 'ARG':
        for (const [name, value] of assignments(one, variables)) {
          if (!environment.has(name)) variables.set(name, args.get(name) ?? value ?? globals.get(name) ?? '');
        }
        return;
      case 'ENV':
        for (const [name, value] of assignments(one, variables)) {
          environment.set(name, { value: value ?? '', where });
          variables.set(name, value ?? '');
        }
        return;
      case 'WORKDIR':
        workingDirectory = posix.resolve(workingDirectory, words.join(' '));
        return;
      case 'EXPOSE':
        ports.push(...words.flatMap(tcpPort).map((value) => ({ value, where })));
        return;
      case 'VOLUME':
        volumes.push(...words.map((word) => ({ value: posix.resolve('/', word), where })));
        return;
      default:
        last.set(one.keyword, { value: list === null ? one.text : lineOf(list), where });
    }
  };
  const instructions = stages.flatMap((stage) => stage.instructions);
  for (const one of instructions) take(one);
  const start = [last.get('ENTRYPOINT'), last.get('CMD')].filter((one) => one !== undefined);
  const [first] = start;
  const check = last.get('HEALTHCHECK');
  const checkLine = instructions.findLast(({ keyword }) => keyword === 'HEALTHCHECK')?.line;
  const line = /\bCMD\s+(.+)/is.exec(check?.value ?? '')?.[1];
  const argv = line === undefined ? [] : (jsonWords(line) ?? ['/bin/sh', '-c', line]);
  const base = stages[0]?.base;
  return {
    base: base?.kind === 'image' ? base.image.repository : null,
    environment,
    workingDirectory,
    stage: wanted.name,
    ports,
    volumes,
    user: last.get('USER')?.value,
    entrypoint: last.get('ENTRYPOINT')?.value ?? null,
    command: first === undefined ? null : { ...first, value: start.map(({ value }) => value).join(' ') },
    healthcheck: check === undefined ? null : { ...check, value: expand(check.value, variables, checkLine), argv },
  };
}

/** Parses the port of `80` or `80/tcp`. Empty for anything else. */
export function tcpPort(word: string): readonly number[] {
  const port = Number(/^(\d+)(?:\/tcp)?$/i.exec(word)?.[1]);
  return port >= 1 && port <= 65_535 ? [port] : [];
}
