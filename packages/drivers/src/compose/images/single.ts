// Builds the Dockerfile of an ordinary service through Compose, as if it were a project with one image.
import { join } from 'node:path';
import { ok, refusal, refused } from '@idunn/kernel';
import { placePrivate } from '@idunn/system/files';
import type { BuildOrder, SharedBuilder } from '../../build/dockerfile/builder.ts';
import type { ComposeContext } from '../context.ts';
import { escaped } from '../model.ts';
import { TEMPLATE } from '../read/grants/build.ts';
import { callCompose, inPrivate } from './call.ts';

export const sharedBuilder =
  (context: ComposeContext): SharedBuilder =>
  async (socket, order, signal, { write, redact }) => {
    const { engine, compose } = context;
    if (socket !== engine.socket || !suitsCompose(order) || !(await compose.hasBuildx())) return null;
    const line = (text: string): void => write(`${text}\n`);
    // Use a project name that no target has, because containers inherit the project label from their image.
    const work = { context, target: `${order.target}_image`, signal, line, redact };
    const built = await inPrivate(work, 'build', async (directory) =>
      callCompose(work, directory, await modelOf(order, directory), 'build'),
    );
    const image = built.ok ? await engine.image(order.name) : built;
    if (!image.ok) return image;
    if (image.value !== null) return ok({ id: image.value.Id, layers: [] });
    return refused(refusal('image-unavailable', `The build left no image ${order.name} in the engine.`));
  };

/**
 * Whether Compose may run this build. No grant may depend on what a version of Compose passes to buildx, or on what
 * buildx evaluates (I11).
 */
const suitsCompose = ({ network, directory, args, secrets, files }: BuildOrder): boolean =>
  network !== 'none' &&
  files.size === 0 &&
  !TEMPLATE.test(JSON.stringify([directory, args])) &&
  [...secrets.keys()].every((id) => /^[\w.-]+$/.test(id));

/** Writes the files of the build into `directory`, which is outside the context. */
async function modelOf(order: BuildOrder, directory: string): Promise<object> {
  const place = async (name: string, text: string): Promise<string> => {
    await placePrivate(join(directory, name), text);
    return escaped(join(directory, name));
  };
  await place('Dockerfile.dockerignore', `${order.rules.text}\n`);
  const secrets: Record<string, object> = {};
  for (const [id, value] of order.secrets) secrets[id] = { file: await place(`secret-${id}`, value) };
  const build = {
    context: escaped(order.directory),
    dockerfile: await place('Dockerfile', order.dockerfile),
    args: Object.fromEntries(Object.entries(order.args).map(([name, value]) => [name, escaped(value)])),
    secrets: Object.keys(secrets),
    ...(order.network === 'host' && { network: 'host' }),
  };
  return { services: { image: { image: order.name, build } }, secrets };
}
