import { type Answer, answered } from '@idunn/client';
import type { Context } from '../context.ts';
import { meaningOfName, type NameMeaning } from '../project/name-meaning.ts';
import type { ProjectOptions } from '../project/options.ts';
import { dialogueOf } from '../project/questions.ts';
import { rememberedServer } from '../remote/remembered.ts';
import type { PushOptions } from './push.ts';

/**
 * Returns the ref to deploy or plan. If a clone or folder is to be pushed, this pushes it and returns that commit.
 * Otherwise it returns `--ref`, or `null` if none was given.
 */
export async function refToDeploy(
  context: Context,
  target: string,
  options: Partial<PushOptions> & Pick<ProjectOptions, 'yes' | 'json'>,
  meaning?: NameMeaning,
): Promise<Answer<string | null>> {
  const meant = meaning ?? (await meaningOfName(context, target, options));
  if (meant.kind === 'own' && meant.clone.isFolder) {
    if (options.ref !== undefined) return answered(options.ref);
    const { sendFolder } = await import('../project/folder/send.ts');
    return sendFolder(context, target, meant.clone, { ...options, dialogue: dialogueOf(context.environment, options) });
  }

  // A Compose project's own clone pushes its HEAD by default, just as `docker compose up` runs the local files.
  const isOwn = options.from === undefined && meant.kind === 'own';
  const clonePath = isOwn ? '.' : options.from;
  const from = clonePath === undefined ? await impliedClone(context, target, options.ref) : answered(clonePath);
  if (!from.ok) return from;
  if (from.value === null) return answered(options.ref ?? null);

  // Loaded on use, so that a plain `up` does not wait for these modules.
  const { push } = await import('./push.ts');
  const isImplied = options.from === undefined && options.ref === undefined;
  const live = isImplied ? await liveCommit(context, target) : null;
  const request = { ...options, from: from.value, ...(live !== null && { notBehind: live }) };
  const pushed = await push(context, target, request);

  // People often amend a commit whose first deployment failed, and the binding's minimum revision then refuses the
  // push. If nothing was ever live, that minimum protects nothing, so move it to the new commit and push again.
  const isAmended = !pushed.ok && pushed.refusal.code === 'minimum-revision-unproven' && isOwn && isImplied;
  if (!isAmended || options.preview === true) return pushed;
  const status = await context.client.status(target);
  const clone = await (await import('../edge/clone.ts')).openClone(context.environment.directory, 'HEAD');
  if (!clone.ok || !status.ok || status.value.targets.some((one) => one.admitted ?? one.down?.revision)) return pushed;
  const moved = await context.client.changeProject(target, { commit: clone.value.commit });
  return moved.ok ? push(context, target, request) : pushed;
}

export async function liveCommit({ client }: Context, target: string): Promise<string | null> {
  const status = await client.status(target);
  const live = status.ok ? status.value.targets[0] : undefined;
  return (live?.admitted ?? live?.static ?? live?.down)?.revision ?? null;
}

/**
 * Returns `.` if this clone should be pushed without `--from`, else `null`. A repository that remembers a server pushes
 * its own services, unless their bindings have an origin. From any other clone, the last pushed commit is deployed, as
 * in earlier releases of Idunn, and the user gets a warning.
 */
async function impliedClone(context: Context, target: string, ref: string | undefined): Promise<Answer<'.' | null>> {
  const { environment, server, client } = context;
  if (server === undefined) return answered(null);
  const isRemembered = (await rememberedServer(environment.directory)) !== null;
  if (!isRemembered && ref !== undefined) return answered(null);
  const { recipesHere } = await import('../edge/recipes.ts');
  const { targets = [] } = (await recipesHere(environment.directory, 'all')) ?? {};
  if (!targets.includes(target) && !(await isStagingOf(context, target, targets))) return answered(null);

  const pushes = await client.pushes(target);
  if (!pushes.ok) return isRemembered && pushes.refusal.code !== 'push-not-admitted' ? pushes : answered(null);
  // A daemon before 0.2.0 does not say whether there is an origin.
  const { hasOrigin } = pushes.value;
  if (isRemembered && hasOrigin === false) return answered('.');
  if (hasOrigin === false || (isRemembered && hasOrigin === undefined)) {
    environment.err.write(`warning: this clone’s HEAD is not pushed to ${target}. To deploy it, add: --from .\n`);
  }
  return answered(null);
}

/**
 * Whether `target` is a staging of one of `services`. A staging uses its production's recipe, so no recipe names it.
 */
async function isStagingOf({ client }: Context, target: string, services: readonly string[]): Promise<boolean> {
  if (!services.some((service) => target.startsWith(`${service}-`))) return false;
  const status = await client.status(target);
  // A deploy-only key cannot read the status, so assume a staging then. Otherwise nothing would be pushed, and the
  // previous commit would be deployed silently.
  return !status.ok || services.includes(status.value.targets[0]?.stagingOf ?? '');
}
