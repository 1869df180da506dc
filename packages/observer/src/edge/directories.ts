import { mkdirSync } from 'node:fs';

/** Creates a directory and its parents, accessible only to this user. An existing directory is left unchanged. */
export function makePrivateDirectory(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
}
