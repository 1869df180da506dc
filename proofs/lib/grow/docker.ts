import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { DOCKER_TOOLS } from '../../../scripts/lib/docker-tools.mjs';
import { DOCKERS } from '../../../tests/e2e/lib/compose-host/engine.ts';
import type { Server } from '../../../tests/e2e/lib/server.ts';

const { engine, client } = DOCKER_TOOLS;
/** The server must see this directory. */
export const DOCKER_FILES = dirname(engine);

const unitOf = (files: string): string => `[Service]
Type=notify
ExecStart=${files}/usr/sbin/dockerd
Environment=PATH=${files}/usr/sbin:${files}/usr/bin:/usr/sbin:/usr/bin
Delegate=yes
KillMode=process

[Install]
WantedBy=multi-user.target
`;

/** Debian 12 has no package of Compose 2, so the server gets the tests' own Docker, which starts at each boot. */
export async function installDocker(server: Server, mirror: string, name = 'debian'): Promise<void> {
  const { files, plugins, hasContainerdStore } = DOCKERS[name] ?? assert.fail(`There is no Docker ${name}.`);
  const settings = {
    features: { 'containerd-snapshotter': hasContainerdStore },
    'registry-mirrors': [mirror],
    'insecure-registries': [new URL(mirror).host],
    'default-ulimits': { nofile: { Name: 'nofile', Soft: 4_096, Hard: 4_096 } },
  };
  await mkdir(server.path('/etc/docker'), { recursive: true });
  await writeFile(server.path('/etc/docker/daemon.json'), JSON.stringify(settings));
  await writeFile(server.path('/etc/systemd/system/docker.service'), unitOf(files));
  await server.sh(`groupadd --force --system docker
    ln -sf ${client} /usr/bin/docker
    ln -sf ${files}/usr/sbin/dockerd /usr/sbin/dockerd
    mkdir -p /usr/local/lib/docker; ln -s ${plugins} /usr/local/lib/docker/cli-plugins
    systemctl enable --now docker || { journalctl --unit docker --lines 20; false; }`);
}
