// Finds proxies of other projects that a second container of a website would cut off.
import type { ComposeContext } from '../context.ts';
import { LABEL } from '../names.ts';
import { type PauseCause, REMEMBERS_ADDRESSES } from '../overlap/obstacles.ts';
import { containersWith, type ProjectContainer } from '../run/engine-api.ts';
import { isSharedNetwork } from './networks.ts';

/** Without an overlap, the new container gets the website's fixed address in each shared network. */
export async function whyRememberedElsewhere(
  context: ComposeContext,
  website: ProjectContainer,
  programsOf: (container: ProjectContainer) => readonly string[],
): Promise<PauseCause | null> {
  const networks = Object.keys(website.addresses).filter(isSharedNetwork);
  const all = networks.length === 0 ? null : await containersWith(context, { [LABEL.fleet]: context.fleet });
  const proxy = (all?.ok ? all.value : []).find(
    (one) =>
      one.labels[LABEL.target] !== website.labels[LABEL.target] &&
      networks.some((network) => network in one.addresses) &&
      programsOf(one).some((name) => REMEMBERS_ADDRESSES.test(name)),
  );
  if (proxy === undefined) return null;
  const name = `${proxy.service} of ${proxy.labels[LABEL.target]}`;
  return {
    because: `${name} may remember the address of ${website.service}, and a second container has another`,
    remedy: `take ${name} or ${website.service} out of the shared network`,
  };
}
