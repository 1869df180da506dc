// Compiles the files that a launch lists under `compiled`, and caches each result by source, compiler and machine.

import { realpath } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  type ArtifactFile,
  type CompiledFile,
  type LaunchContract,
  regularFile,
  type SealedRelease,
} from '@idunn/config';
import { type Digest, digestJson, type Json, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DigestMemo } from '../adapters/digest-memo.ts';
import { releaseDirectory } from '../adapters/release-store.ts';
import type { Workbench, WorkbenchStage, WorkbenchTool } from '../contracts/workbench.ts';
import { createLanes, orDiskRefusal } from '../service/work.ts';
import { stageId } from '../source/stage-paths.ts';
import { createEntries, type EntryOptions } from './entries.ts';

export interface CompiledOptions extends EntryOptions {
  readonly workbench: Workbench;
  readonly digests: Pick<DigestMemo, 'digest'>;
  /** CPU features, kernel and sandbox of this machine, as they are now. */
  readonly machine: () => Promise<Json>;
}

/** Returns the verified compiled file for each entry of the launch's `compiled`, keyed by `ARTIFACT/PATH`. */
export type CompiledCache = (
  launch: LaunchContract,
  release: SealedRelease,
  signal: AbortSignal,
  say: (text: string) => void,
) => Promise<Outcome<Readonly<Record<string, string>>>>;

export function createCompiledCache(options: CompiledOptions): CompiledCache {
  const entries = createEntries(options);
  const [inEntryLane, inStoreLane] = [createLanes(), createLanes()];

  const ensureCompiled = async (
    { artifact, path, args, timeoutMs }: CompiledFile,
    ...[{ program, limits: granted }, { target, release, artifacts }, signal, say]: Parameters<CompiledCache>
  ): Promise<Outcome<string>> => {
    const source = regularFile(artifacts.find(({ id }) => id === artifact)?.files ?? [], path);
    if (source === null || program.kind !== 'interpreter') throw new TypeError('an unchecked compiled file');
    const compiler =
      program.origin === 'host' ? program.path : join(releaseDirectory(options.releases, release), program.artifact);
    const limits = {
      memoryBytes: granted.memoryBytes,
      processes: granted.processes,
      cpuMillis: granted.cpuMillis ?? null,
    };
    // Use the current compiler, not the planned one, because a restart may run under a newer host interpreter (I9).
    const compilation = { compiler: await options.digests.digest(await realpath(compiler)), args, limits };
    const host = { machine: await options.machine(), key: options.key.keyId };
    const name = stageId(target, digestJson({ source: source.digest, ...compilation, ...host }));
    const shown = join(artifact, path);

    return inEntryLane(name, async () => {
      const entryState = await entries.check(name);
      if (entryState === 'whole') return ok(entries.fileOf(name));
      say(
        entryState === 'damaged'
          ? `the compiled ${shown} is not what was signed; it is compiled again`
          : `compiling ${shown}`,
      );
      return options.workbench(target, async (bench) => {
        const tool = { id: 'compile', argv: [compiler, ...args], timeoutMs, limits, mounts: [] };
        const output = await compile(bench, tool, { release, artifact, source, shown }, signal);
        if (!output.ok) return output;
        if (await inStoreLane('keep', () => entries.keep(name, output.value))) return ok(entries.fileOf(name));
        return refused(refusal('compile-failed', `Compiling ${shown} left no file of at most 4 GiB at {output}.`));
      });
    });
  };

  return (...request) =>
    orDiskRefusal(`Compiling for ${request[1].target}`, async () => {
      const files: Record<string, string> = {};
      for (const file of request[0].compiled ?? []) {
        const compiled = await ensureCompiled(file, ...request);
        if (!compiled.ok) return compiled;
        files[`${file.artifact}/${file.path}`] = compiled.value;
      }
      return ok(files);
    });
}

/** Returns the output path that was passed to the compiler. */
async function compile(
  bench: WorkbenchStage,
  tool: WorkbenchTool,
  from: { readonly release: Digest; readonly artifact: string; readonly source: ArtifactFile; readonly shown: string },
  signal: AbortSignal,
): Promise<Outcome<string>> {
  const input = `input/${basename(from.shown)}`;
  if (!(await bench.place(from, from.source, input))) {
    return refused(refusal('release-altered', `${from.shown} of release ${from.release} is not what was sealed.`));
  }
  const argv = tool.argv.map((word) => word.replaceAll('{output}', 'output').replaceAll('{input}', () => input));
  const lastLines: string[] = [];
  const ran = await bench.run(
    { ...tool, argv },
    signal,
    (line) => void (lastLines.push(line) > 30 && lastLines.shift()),
  );
  if (ran.ok) return ok(join(bench.directory, 'output'));
  if (ran.refusal.code === 'work-aborted') return ran;
  return refused(refusal('compile-failed', `${from.shown}: ${ran.refusal.reason}`, { detail: { lastLines } }));
}
