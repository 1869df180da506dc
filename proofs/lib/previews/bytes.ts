// Searches the raw bytes of the whole fleet for production's marker. Only production's own files may have it.
import { readFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { run, type Stage } from './stage.ts';

/** Where production keeps its rows. The search must find them in each place. */
export const PRODUCTION: Readonly<Record<string, RegExp>> = {
  sqlite: /^fleet\/data\/pad\/pad\.db/,
  uploads: /^fleet\/data\/pad\/uploads\//,
  postgres: /^fleet\/data\/till-postgres\//,
  redis: /^fleet\/data\/till-redis\//,
  tillBackups: /^state\/backups\/till\//,
  redisBackups: /^state\/backups\/till-redis\//,
  padBackups: /^state\/backups\/pad\//,
  logs: /^logs\/(?:.*\/)?(?:till|pad)[/.]/,
};

/** Both programs fail for a file that vanishes meanwhile, and grep also if it finds nothing. */
export async function linesOf(program: 'grep' | 'find', ...words: readonly string[]): Promise<string[]> {
  const { stdout } = await run(program, words, { maxBuffer: 2 ** 28 }).catch(
    (error: Error & { code: unknown; stdout: string }) => {
      if (typeof error.code !== 'number') throw error;
      return error;
    },
  );
  return stdout.split('\n').filter(Boolean);
}

export async function searchBytes({ fleet: { work }, marker }: Stage) {
  // The installed servers in `tools` are large, and no program can write there.
  const found = await linesOf('grep', '-rlaF', '-D', 'skip', '--exclude-dir=tools', marker, work);
  const archives = await linesOf('find', work, '-type', 'f', '-name', '*.gz', '-not', '-path', '*/tools/*');
  for (const file of archives) if (gunzipSync(await readFile(file)).includes(marker)) found.push(file);
  const paths = found.map((file) => relative(work, file));
  return {
    unscrubbed: paths.filter((path) => !Object.values(PRODUCTION).some((place) => place.test(path))),
    control: Object.keys(PRODUCTION).filter((name) => paths.some((path) => PRODUCTION[name]?.test(path))),
  };
}
