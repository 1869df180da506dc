import type { IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { call } from '../../runtime/containers/http.ts';
import { traceReader } from './buildkit/trace.ts';
import { BUILD_FILE } from './context.ts';

export interface Built {
  readonly id: string;
  /** The beginnings of the ids of the layers that the build made or reused. */
  readonly layers: readonly string[];
}

const messageSchema = z.object({
  stream: z.string().optional(),
  error: z.string().optional(),
  id: z.string().optional(),
  aux: z.union([z.string(), z.object({ ID: z.string().optional() })]).nullish(),
});

/**
 * Runs one build in the container engine, and passes its output to `write`. `context` is a tar archive, or `null` if a
 * BuildKit session supplies the files.
 */
export async function engineBuild(
  socket: string,
  context: Readable | null,
  options: Readonly<Record<string, string>>,
  signal: AbortSignal,
  write: (text: string) => void,
): Promise<Outcome<Built>> {
  const query = { dockerfile: BUILD_FILE, rm: '1', forcerm: '1', ...options };
  const readOutput = async (answer: IncomingMessage): Promise<Outcome<Built>> => {
    const [layers, trace] = [[] as string[], traceReader()];
    let [id, failure] = ['', ''];
    for await (const line of createInterface({ input: answer })) {
      if (line.trim() === '') continue;
      const { stream = '', error = '', aux, id: kind } = messageSchema.parse(JSON.parse(line));
      write(typeof aux === 'string' && kind === 'moby.buildkit.trace' ? trace(Buffer.from(aux, 'base64')) : stream);
      layers.push(...(stream.match(/(?<=--> (?:Using cache )?)[0-9a-f]{11,}/g) ?? []));
      if (typeof aux === 'object') id = aux?.ID ?? id;
      failure ||= error.trim();
    }
    if (failure === '' && id !== '' && answer.complete) return ok({ id, layers });
    return refused(refusal('step-failed', failure || 'The engine ended the build without an image.'));
  };
  const built = await call(
    socket,
    { method: 'POST', path: '/build', query, ...(context && { body: context }), signal },
    readOutput,
  );
  // The outer outcome is that of the HTTP call, and the inner one is that of the build.
  return built.ok ? built.value : built;
}
