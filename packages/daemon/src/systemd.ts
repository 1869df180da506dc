import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Tells systemd that the daemon answers. Node has no Unix datagram sockets, so systemd's own program does it. */
export async function notifyReady(socket: string | undefined): Promise<void> {
  const env = { PATH: '/usr/bin:/bin', NOTIFY_SOCKET: socket };
  await promisify(execFile)('systemd-notify', ['--ready'], { env });
}
