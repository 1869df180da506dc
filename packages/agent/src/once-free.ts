import { type listenPrivately, pause, type Timers } from '@idunn/kernel';

type Listening = ReturnType<typeof listenPrivately>;

const RETRY_MS = 100;
/** `EBUSY`: the pipe's owner allows no further instance. */
const TAKEN = ['EADDRINUSE', 'EBUSY'];

/**
 * Listens now, or as soon as the name is free. Windows keeps a pipe's name while a client of the previous server holds
 * it open. A hung program does so until it is ended, and only a running agent can end it (I9).
 */
export async function listenOnceFree(listen: () => Listening, timers: Timers, waits: () => void): Listening {
  const attempt = () =>
    listen().catch((error: NodeJS.ErrnoException) => (TAKEN.includes(error.code ?? '') ? null : Promise.reject(error)));
  let server = await attempt();
  let isClosed = false;
  async function retry(): Promise<void> {
    await pause(timers, RETRY_MS);
    if (!isClosed && (server = await attempt()) === null) void retry();
  }
  if (server === null) {
    waits();
    void retry();
  }
  return {
    async close() {
      isClosed = true;
      await server?.close();
    },
  };
}
