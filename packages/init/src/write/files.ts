import { posix } from 'node:path';
import { keyOf, sectionsOf, textOfSections, withKey, withTable } from '@idunn/config/toml';
import type { Facts } from '../facts.ts';
import type { AnyProposal, Proposal, ProposedServer } from '../model.ts';
import { serverBinding, withServer, withServerStore } from '../servers/write.ts';
import { type BindingResources, bindingText } from './binding.ts';
import { imageBindingText, withRecipe } from './image.ts';
import { RECIPE, recipeText, tasksText } from './recipe.ts';
import { paragraphs } from './toml.ts';

const CLOSED = '# A proxy guarded this service. Set a password before you remove this line.\n';

interface ProposedFiles {
  /** Relative to the program's directory. `null` for a service without a repository, whose `recipe` is empty. */
  readonly recipePath: string | null;
  readonly recipe: string;
  readonly binding: string;
  /** The required programs that were not found. */
  readonly missing: readonly string[];
}

/** The files of an app or of one of its parts, with the lines that lead to its servers and siblings. */
export function filesOf(proposal: AnyProposal | ProposedServer, facts: Facts, place: BindingResources): ProposedFiles {
  const none = { recipePath: null, recipe: '', missing: [] };
  if (proposal.kind === 'server')
    return { ...none, binding: serverBinding({ ...proposal.wanted, ...place, user: place.users?.[0] }).text };
  const wiring = proposal.kind === 'static' ? undefined : proposal.wiring;
  const { ready, recipe: name, partOf, route, links = {}, servers = [] } = wiring ?? {};
  const written = servers.map((wanted) => serverBinding({ ...wanted, stateRoot: place.stateRoot, port: place.port }));
  const withStores = (recipe: string): string => written.reduce((text, one) => withServerStore(text, one, []), recipe);
  const recipePath = name === undefined ? RECIPE : RECIPE.replace('recipe', name);
  const { text, missing } =
    ready && proposal.kind !== 'static'
      ? { ...none, text: readyText(proposal, ready.text, place, withStores) }
      : bindingText(proposal, facts, place);
  let [recipe, binding] = [
    sectionsOf(withStores(recipeText(proposal, facts.prefix))),
    sectionsOf(written.reduce((all, one) => withServer(all, one, {}, place.stateRoot), text)),
  ];
  for (const [host, link] of Object.entries(links)) binding = withTable(binding, `link.${keyOf(host)}`, link, '');
  if (wiring?.isClosed) binding = withKey(binding, 'route', 'allow', ['127.0.0.1', '::1'], CLOSED);
  if (ready !== undefined) {
    if ('releaseCommand' in proposal) binding = withKey(binding, 'state', 'transition', 'migrate', '');
    return { ...none, binding: textOfSections(binding) };
  }
  if (partOf !== undefined) {
    binding = withKey(binding, '', 'part_of', partOf, '');
    binding = withKey(binding, 'source', 'recipe', posix.join(facts.prefix, recipePath), '');
  }
  if (route === null) {
    for (const key of ['port', 'protocol', 'routed']) recipe = withKey(recipe, 'service', key, null, '');
    binding = withKey(binding, 'workload', 'network', 'bridge', '').filter(
      (one) => !['route', 'endpoint'].includes(one.name),
    );
  }
  return { recipePath, recipe: textOfSections(recipe), binding: textOfSections(binding), missing };
}

function readyText(proposal: Proposal, image: string, place: BindingResources, withStores: (text: string) => string) {
  const { wiring: { partOf, route = null, checksItself } = {}, image: { port, entrypoint } = {} } = proposal;
  const service = { ...proposal, image, protocol: route, port: port || undefined, entrypoint, partOf };
  const volumes = proposal.stores.map(({ mount = '' }) => mount);
  const health = checksItself ? undefined : proposal.health;
  const text = imageBindingText({ ...service, volumes, health, args: proposal.args.map(String) }, place);
  return withRecipe(text, (plain) => withStores(paragraphs([plain.trimEnd(), ...tasksText(proposal)])));
}
