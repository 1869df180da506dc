import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { DOCKER_TOOLS } from '../../../scripts/lib/docker-tools.mjs';
import type { Server } from '../../../tests/e2e/lib/server.ts';

const { engine, client } = DOCKER_TOOLS;
/** The server must see this directory. */
export const DOCKER_FILES = dirname(engine);

const UNIT = `[Service]
Type=notify
ExecStart=${engine}/usr/sbin/dockerd
Environment=PATH=${engine}/usr/sbin:${engine}/usr/bin:/usr/sbin:/usr/bin
Delegate=yes
KillMode=process

[Install]
WantedBy=multi-user.target
`;

/** Debian 12 has no package of Compose 2, so the server gets the tests' own Docker, which starts at each boot. */
export async function installDocker(server: Server, mirror: string): Promise<void> {
  const settings = {
    'registry-mirrors': [mirror],
    'insecure-registries': [new URL(mirror).host],
    'default-ulimits': { nofile: { Name: 'nofile', Soft: 4_096, Hard: 4_096 } },
  };
  await mkdir(server.path('/etc/docker'));
  await writeFile(server.path('/etc/docker/daemon.json'), JSON.stringify(settings));
  await writeFile(server.path('/etc/systemd/system/docker.service'), UNIT);
  await server.sh(`groupadd --system docker
    ln -s ${client} /usr/bin/docker
    ln -s ${engine}/usr/sbin/dockerd /usr/sbin/dockerd
    ln -s ${engine}/usr/libexec/docker /usr/libexec/docker
    systemctl enable --now docker || { journalctl --unit docker --lines 20; false; }`);
}
