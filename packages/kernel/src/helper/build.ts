import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Digest, digestJson } from '../digest.ts';

/**
 * Fingerprints the installed files of the packages with these entry-point URLs, without reading the files. A different
 * fingerprint means that they were replaced. A package that was bundled into its dependents has no files of its own.
 */
export const installedBuild = (entryPoints: readonly string[]): Digest =>
  digestJson([
    process.version,
    ...entryPoints
      .map((entryPoint) => dirname(fileURLToPath(entryPoint)))
      .filter(existsSync)
      .flatMap(filesOf),
  ]);

const filesOf = (directory: string): readonly (string | number)[][] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.[jt]s$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
    .map((file) => {
      const { size, mtimeMs } = statSync(file);
      return [file, size, mtimeMs];
    });
