import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Notifies systemd that the daemon is ready. Uses `systemd-notify`, because Node has no Unix datagram sockets. */
export async function notifyReady(socket: string | undefined): Promise<void> {
  const env = { PATH: '/usr/bin:/bin', NOTIFY_SOCKET: socket };
  await promisify(execFile)('systemd-notify', ['--ready'], { env });
}
