import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { tarEntries } from '@idunn/release/tar';
import { confined } from './confined.ts';
import type { ContainerEngine } from './engine.ts';

const READ_MS = 60_000;
const TEXT_LIMIT_BYTES = 2 ** 20;

/**
 * Lets `read` look at an image's files through a container that never starts, because Docker and Podman show those
 * files only in a container. Throws on failure.
 */
export async function withUnstarted<T>(
  engine: ContainerEngine,
  spec: { readonly Image: string; readonly Labels: Readonly<Record<string, string>> },
  read: (container: string) => Promise<T>,
): Promise<T> {
  const container = await engine.create(`idunn-${randomUUID()}`, {
    ...spec,
    Entrypoint: ['never-started'],
    Env: [],
    User: '0:0',
    Healthcheck: { Test: ['NONE'] },
    HostConfig: confined({ network: 'none', mounts: [], devices: [], limits: {} }),
  });
  if (!container.ok) throw new Error(container.refusal.reason);
  try {
    return await read(container.value);
  } finally {
    await engine.remove(container.value);
  }
}

/** The text of a small file in a container; empty if there is none. */
export async function textIn(engine: ContainerEngine, container: string, path: string): Promise<string> {
  let content = '';
  const read = await engine.archive(container, path, AbortSignal.timeout(READ_MS), async (tar) => {
    for await (const entry of tarEntries(tar)) if (entry.header.size <= TEXT_LIMIT_BYTES) content = await text(entry);
  });
  if (!read.ok) throw new Error(read.refusal.reason);
  return content;
}
