// Adds to a model the services that only a job names, although no chosen profile has them.
import { type Outcome, ok, parseJsonOrNull } from '@idunn/kernel';
import { type ComposeModel, type ModelService, modelSchema } from '../model.ts';
import type { ProgramEnd } from '../program.ts';
import { deployOf, without } from '../run/services.ts';

const SECTIONS = ['networks', 'volumes', 'secrets', 'configs'] as const;

/**
 * Completes Compose's output. `readService` runs `docker compose config SERVICE`, which turns on that service's
 * profiles as `docker compose run` does. A name that the files lack is left out, so that a commit may drop it.
 */
export async function withJobServices(
  whole: ProgramEnd,
  names: readonly string[],
  readService: (name: string) => Promise<Outcome<ProgramEnd>>,
): Promise<Outcome<ProgramEnd>> {
  let result = whole;
  for (const name of names) {
    const model = modelIn(result);
    if (model === undefined || Object.hasOwn(model.services, name)) continue;
    const read = await readService(name);
    if (read.ok && read.value.stderr.includes(`no such service: ${name}`)) continue;
    const other = read.ok ? modelIn(read.value) : undefined;
    if (!read.ok || other === undefined) return read;
    const stdout = JSON.stringify(withIdleService(model, other, name));
    result = { code: 0, stdout, stderr: result.stderr + read.value.stderr };
  }
  return ok(result);
}

export const modelIn = ({ code, stdout }: ProgramEnd): ComposeModel | undefined =>
  code === 0 ? modelSchema.safeParse(parseJsonOrNull(stdout)).data : undefined;

/** The service is then built, judged and given its volumes like any other, but no start makes it a container. Pure. */
export function withIdleService(
  model: ComposeModel,
  other: ComposeModel,
  name: string,
  more: ModelService = {},
): ComposeModel {
  const service = other.services[name] ?? {};
  const idle: ModelService = {
    ...without(service, 'profiles', 'depends_on', 'ports'),
    ...(service['deploy'] !== undefined && { deploy: without(deployOf(service), 'replicas') }),
    scale: 0,
    ...more,
  };
  const shared = SECTIONS.flatMap((key) => (other[key] ? [[key, { ...other[key], ...model[key] }] as const] : []));
  return { ...model, ...Object.fromEntries(shared), services: { ...model.services, [name]: idle } };
}
