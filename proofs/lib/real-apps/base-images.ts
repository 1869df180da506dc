import { execFileSync } from 'node:child_process';
import type { ImageOptions } from '../../../tests/e2e/lib/podman.ts';

// Stand-ins for the official images, made from this machine's programs, so that the proof needs no image registry.

const said = (program: string, ...words: readonly string[]): string =>
  execFileSync(program, words, { encoding: 'utf8' }).trim();
const tools = (...names: readonly string[]): readonly string[] => names.map((name) => `/usr/bin/${name}`);
const ACCOUNTS = {
  '/etc/passwd': 'root:x:0:0::/root:/bin/sh\n',
  '/etc/group': 'root:x:0:\n',
};

export function goImage(): ImageOptions {
  const root = said('go', 'env', 'GOROOT');
  const parts = ['bin', 'go.env', 'lib', 'pkg', 'src', 'VERSION'];
  return {
    programs: tools('make', 'mkdir'),
    copies: Object.fromEntries(parts.map((part) => [`/usr/local/go/${part}`, `${root}/${part}`])),
    files: ACCOUNTS,
    homes: { '/root': 0, '/tmp': 0 },
    config: { Env: ['PATH=/usr/local/go/bin:/usr/bin:/bin', 'GOPATH=/go'] },
  };
}
