// Images of real apps, made of their packages. A layer's script needs the registries, and its result is cached.
import { join } from 'node:path';
import { DOCKER_TOOLS } from '../../../scripts/lib/docker-tools.mjs';
import { type Image, imageNamed } from '../../../tests/e2e/lib/compose-host/images.ts';
import type { LayerSource } from '../../../tests/e2e/lib/compose-host/layers.ts';

const VARIABLES = [
  'PATH=/opt/python/bin:/app/node_modules/.bin:/usr/local/bin:/usr/sbin:/usr/bin:/bin',
  'PYTHONUNBUFFERED=1',
  'PYTHONTZPATH=/usr/share/zoneinfo',
];
const LIBRARIES = 'c m dl rt util pthread resolv z gcc_s stdc++ crypt'.split(' ');

/** Where a Python app's files lie in its image, without the leading slash. */
export const SITE_PACKAGES = 'opt/python/lib/python3.11/site-packages';

/** The libraries that programs from the registries expect of any Linux. */
const SYSTEM: LayerSource = {
  programs: { '/bin/bash': '/bin/bash' },
  script: `host=/lib/$(uname -m)-linux-gnu; mkdir -p .$host usr/bin usr/share; ln -s /bin/busybox usr/bin/env
    for name in ${LIBRARIES.join(' ')}; do cp -L $host/lib$name.so.? .$host; done; cp -r /usr/share/zoneinfo usr/share`,
};

/** Installs packages of conda-forge, for use at `/opt/DIRECTORY`. */
export const conda = (directory: string, packages: string): string =>
  `micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$PWD/opt/${directory}" \\
    --relocate-prefix /opt/${directory} ${packages}`;

const PYTHON: LayerSource = {
  script: `${conda('python', 'python=3.11')}
    cd opt/python; rm -rf include share conda-meta lib/*.a lib/tcl* lib/tk* lib/python3.11/site-packages/*
    bin/python -m compileall -q -f -s "$PWD" -p /opt/python --invalidation-mode unchecked-hash lib/python3.11 || true`,
};

/** The repository's own Node is too new for the older versions of these apps. */
export const NODE: LayerSource = {
  script: `npm pack --silent node-linux-${process.arch}@22.24.0 | xargs tar -xzf
    mkdir -p usr/local/bin; mv package/bin/node usr/local/bin; rm -r package *.tgz`,
};

/** `config` is that of an OCI image. Its `Env` is added to the variables that all images have. */
export function imageOf(layers: readonly LayerSource[], config: { Env?: string[]; [key: string]: unknown }): Image {
  return {
    layers: [...(imageNamed('busybox', 'latest')?.layers ?? []), SYSTEM, ...layers],
    config: { WorkingDir: '/app', ...config, Env: [...VARIABLES, ...(config.Env ?? [])] },
  };
}

/**
 * Python with these packages. Their dependencies are the newest of the day `asOf`, as in an image that was built then.
 * `afterwards` is a script in which `python` finds the packages.
 */
export function python(packages: string, asOf: string, afterwards = ''): LayerSource[] {
  const tools = join(DOCKER_TOOLS.python, 'bin');
  const script = `export PATH="${tools}:$PATH" PYTHONPATH="$PWD/${SITE_PACKAGES}"
    uv pip install --quiet --python ${tools}/python --prefix opt/python --compile-bytecode --link-mode copy \\
      --exclude-newer ${asOf} ${packages}
    sed -i '1s|^#!.*python.*|#!/opt/python/bin/python|' opt/python/bin/*
    find opt/python -name '*.po' -delete; mkdir app
    ${afterwards}`;
  return [PYTHON, { script }];
}

/** Node with a package in `/app/node_modules`. Its dependencies are the newest of the day `asOf`. */
export function node(name: string, asOf: string): LayerSource[] {
  const options = `--prefix app --ignore-scripts --no-audit --no-fund --loglevel error --before ${asOf}`;
  return [NODE, { script: `mkdir app; npm install ${options} ${name}; find app -name '*.map' -type f -delete` }];
}

/** The day after a version's release. It throws for a version that the table lacks. */
export function dayOf(days: Readonly<Record<string, string>>, version: string): string {
  const day = days[version];
  if (day === undefined) throw new Error(`Add the day after the release of ${version} to the app's table.`);
  return day;
}
