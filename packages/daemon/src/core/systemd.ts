import { outputOf } from '@idunn/kernel/programs';

/** Notifies systemd that the daemon is ready. Uses `systemd-notify`, because Node has no Unix datagram sockets. */
export async function notifyReady(socket: string | undefined): Promise<void> {
  const env = { PATH: '/usr/bin:/bin', NOTIFY_SOCKET: socket };
  await outputOf('systemd-notify', ['--ready'], { env });
}
