// Applies `--link`, `--unlink` and the grants of shared networks, before `up` deploys the service.
import { type Answer, answered, type ChangeLinksRequest, declined } from '@idunn/client';
import type { Context } from '../context.ts';
import { followSaved } from '../domains/domain.ts';
import { EXIT } from '../exit.ts';
import type { ProjectOptions } from '../project/options.ts';
import { type Dialogue, dialogueOf } from '../project/questions.ts';
import type { SurveyAnswer } from '../project/values.ts';
import { printLines } from '../render/print.ts';
import type { UpLinkOptions } from './options.ts';

const sharedNetworksIn = (grants: readonly string[] = []): string[] =>
  grants.flatMap((grant) => /^shared-network:(.+)/.exec(grant)?.[1] ?? []);

/** Asks whether to share each network that other projects name too. Returns the grants. A script gets none. */
export async function offerNetworks(
  dialogue: Dialogue,
  { commonNames = [] }: Pick<SurveyAnswer, 'commonNames'>,
  granted: readonly string[],
): Promise<Answer<readonly string[]>> {
  const grants: string[] = [];
  for (const { kind, name, isExternal, others } of dialogue.isScript ? [] : commonNames) {
    // The grant of an external network is asked for with the others, because the project cannot run without it.
    if (kind !== 'network' || isExternal || others.length === 0 || sharedNetworksIn(granted).includes(name)) continue;
    const projects = others.map(({ target }) => target).join(', ');
    dialogue.say(`The network ${name} is also named by ${projects}. Under Compose, their containers reach each other.`);
    const agreed = await dialogue.confirm(`Share ${name}? No running container is replaced for that.`, true);
    if (!agreed.ok) return agreed;
    if (agreed.value) grants.push(`shared-network:${name}`);
  }
  return answered(grants);
}

/** Shares the networks among the grants that the operator has agreed to when asked. */
export const shareAgreed = (
  context: Context,
  deployment: Parameters<typeof applyLinks>[1],
  options: ProjectOptions,
  grant: readonly string[],
): Promise<Answer<unknown>> => applyLinks(context, deployment, { ...options, link: [], unlink: [], grant });

/** Saves the links, and waits until the other projects have joined the networks of `options.grant`. */
export async function applyLinks(
  context: Context,
  { target, ref }: { readonly target: string; readonly ref: string | null },
  options: UpLinkOptions & Pick<ProjectOptions, 'grant' | 'json' | 'yes'>,
): Promise<Answer<unknown>> {
  const { environment, client, json } = context;
  const [add, remove, share] = [options.link ?? [], options.unlink ?? [], sharedNetworksIn(options.grant)];
  if (add.length + remove.length + share.length === 0) return answered(null);
  const say = (lines: readonly string[]): void => printLines(environment.err, json ? [] : lines);
  const change = async (request: ChangeLinksRequest) => {
    const changed = await client.changeLinks(target, { ...request, deploys: false });
    if (changed.ok) say(changed.value.notes);
    return changed;
  };

  const changed = await change({ add: [...add], remove: [...remove], share: [...share], ...(ref !== null && { ref }) });
  if (!changed.ok) return changed;
  for (const { target: other, ...deployment } of changed.value.deployments) {
    if ((await followSaved(context, other, deployment, {})) === EXIT.done) continue;
    const remedy = `Run idunn up ${other}, and then idunn up ${target}.`;
    return declined(
      'dependency-not-ready',
      `${other} has not joined the network, so ${target} was not deployed`,
      remedy,
    );
  }

  const dialogue = dialogueOf(environment, options);
  for (const service of changed.value.undecided) {
    if (dialogue === null || dialogue.isScript) {
      say([`Idunn cannot tell whether ${target} needs ${service}. If so, run: idunn up ${target} --link ${service}`]);
      continue;
    }
    const agreed = await dialogue.confirm(`Does ${target} need ${service}, so that it must start after it?`, false);
    const linked = agreed.ok && agreed.value ? await change({ add: [{ service }] }) : agreed;
    if (!linked.ok) return linked;
  }
  return changed;
}
