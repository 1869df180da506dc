import { execFileSync } from 'node:child_process';
import { globSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ImageOptions } from '../../../tests/e2e/lib/podman.ts';

// Stand-ins for the official images, made from this machine's programs, so that the proof needs no image registry.

const said = (program: string, ...words: readonly string[]): string =>
  execFileSync(program, words, { encoding: 'utf8' }).trim();
const tools = (...names: readonly string[]): readonly string[] => names.map((name) => `/usr/bin/${name}`);
const ACCOUNTS = {
  '/etc/passwd': 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\n',
  '/etc/group': 'root:x:0:\nnode:x:1000:\n',
};

/** Node and npm, with the user `node` and its home. It trusts what this machine's npm does. */
export function nodeImage(): ImageOptions {
  const npm = dirname(dirname(realpathSync(said('which', 'npm'))));
  const authorities = process.env['NODE_EXTRA_CA_CERTS'];
  return {
    programs: [process.execPath, ...tools('env', 'mkdir')],
    copies: { '/opt/npm': npm, ...(authorities === undefined ? {} : { '/etc/authorities.pem': authorities }) },
    files: { ...ACCOUNTS, '/usr/local/bin/npm': '#!/bin/sh\nexec node /opt/npm/bin/npm-cli.js "$@"\n' },
    homes: { '/home/node': 1_000 },
    config: {
      Env: [
        `PATH=${dirname(process.execPath)}:/usr/local/bin:/usr/bin:/bin`,
        `npm_config_registry=${said('npm', 'config', 'get', 'registry')}`,
        ...(authorities === undefined ? [] : ['NODE_EXTRA_CA_CERTS=/etc/authorities.pem']),
      ],
    },
  };
}

/** The system's Python, with a pip. It trusts what this machine does. */
export function pythonImage(): ImageOptions {
  const library = said('/usr/bin/python3', '-c', 'import sysconfig; print(sysconfig.get_path("stdlib"))');
  const pip = said('python3', '-c', 'import pip; print(pip.__path__[0])');
  const index = process.env['PIP_INDEX_URL'];
  return {
    programs: [...tools('python3', 'mkdir'), ...globSync(`${library}/lib-dynload/*.so`)],
    copies: {
      [library]: library,
      '/usr/share/zoneinfo': '/usr/share/zoneinfo',
      '/opt/tools/pip': pip,
      '/etc/authorities.pem': '/etc/ssl/certs/ca-certificates.crt',
    },
    files: { ...ACCOUNTS, '/usr/local/bin/pip': '#!/bin/sh\nPYTHONPATH=/opt/tools exec python3 -m pip "$@"\n' },
    homes: { '/root': 0, '/tmp': 0 },
    config: {
      Env: [
        'PATH=/usr/local/bin:/usr/bin:/bin',
        'PIP_BREAK_SYSTEM_PACKAGES=1',
        'PIP_CERT=/etc/authorities.pem',
        ...(index === undefined ? [] : [`PIP_INDEX_URL=${index}`]),
      ],
    },
  };
}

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
