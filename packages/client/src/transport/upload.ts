import { type Answer, declined } from '@idunn/schemas/answer';
import { askJson, type ClientOptions } from './request.ts';
import type { DaemonAddress } from './tunnel.ts';

/**
 * Sends a byte stream and returns the route's JSON. Reads `bytes` only as fast as the daemon accepts them, and stops
 * once the daemon responds. If `bytes` throws, the daemon sees an aborted upload, never a shorter complete one.
 */
export async function upload<T>(
  socket: DaemonAddress,
  path: string,
  bytes: AsyncIterable<Uint8Array>,
  clientOptions: ClientOptions = {},
): Promise<Answer<T>> {
  const failures: unknown[] = [];
  async function* watched(): AsyncGenerator<Uint8Array> {
    try {
      yield* bytes;
    } catch (error) {
      failures.push(error);
      throw error;
    }
  }
  const answer = await askJson<T>({ ...clientOptions, socket, method: 'POST', path, bytes: watched() });
  if (answer.ok || failures.length === 0) return answer;
  const why = failures[0] instanceof Error ? failures[0].message : String(failures[0]);
  return declined('upload-incomplete', `what was to be sent could not be read: ${why}`, 'Repeat the command.');
}
