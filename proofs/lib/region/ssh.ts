import { cp } from 'node:fs/promises';
import type { Host } from '../../../tests/e2e/lib/region.ts';

const KEYS = '/root/test-ssh';
/** With these variables, `idunn` on one host logs in to any other as root. */
export const WITH_SSH = { IDUNN_SSH_CONFIG: `${KEYS}/config` };

/** Starts OpenSSH's server on each host, with keys that exist only there. Each host's name is an alias. */
export async function allowSsh(first: Host, hosts: readonly Host[]): Promise<void> {
  const config = [
    `IdentitiesOnly yes\nIdentityFile ${KEYS}/user\nUserKnownHostsFile ${KEYS}/known`,
    'KexAlgorithms curve25519-sha256',
    ...hosts.map(({ name, address }) => `Host ${name}\nHostName ${address}`),
  ];
  await first.sh(
    `mkdir ${KEYS}; cd ${KEYS}; cat > config
    for key in host user; do ssh-keygen -q -t ed25519 -N '' -f $key; done
    echo "* $(cat host.pub)" > known`,
    { input: `${config.join('\n')}\n` },
  );
  for (const host of hosts) {
    if (host !== first) await cp(first.path(KEYS), host.path(KEYS), { recursive: true });
    await host.sh(`systemd-run --quiet -p Type=notify -p RuntimeDirectory=sshd /usr/sbin/sshd -D -f /dev/null \\
      -h ${KEYS}/host -o ListenAddress=${host.address} -o AuthorizedKeysFile=${KEYS}/user.pub -o StrictModes=no`);
  }
}
