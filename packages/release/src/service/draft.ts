import {
  type BindingDocument,
  bindTogether,
  type ConfigFault,
  type Fleet,
  faultsOf,
  hostQuestions,
  isClusterBinding,
  parseBinding,
  parseRecipe,
  placedIn,
  type SourceFacts,
  type StartKind,
  withServerLogins,
} from '@idunn/config';
import { type Digest, digestBytes, seen } from '@idunn/kernel';
import type { HostPort } from '../ports/host-port.ts';
import { plannerOf } from './choose-planner.ts';

/** The text of a configuration file, and the name that faults show. */
export interface DraftFile {
  readonly file: string;
  readonly text: string;
}

/** The result of checking a recipe and a binding on this machine, possibly before the files are written. */
export interface DraftAnswer {
  readonly faults: readonly ConfigFault[];
  /** `null` while there are faults, and for a static release. */
  readonly start: StartKind | null;
}

/**
 * Checks a recipe and a binding against each other and this machine, as planning would, before either is committed.
 * Only the source and the signer, which the first plan enrols, are assumed valid. It changes nothing.
 */
export async function checkDraft(
  fleet: Fleet,
  machine: string,
  drafts: { readonly recipe: DraftFile; readonly binding: DraftFile },
  host: HostPort,
): Promise<DraftAnswer> {
  const binding = parseBinding(drafts.binding.text, drafts.binding.file);
  const { text, file } = drafts.recipe;
  if (!binding.ok) {
    const recipe = parseRecipe(text, file);
    return { faults: [recipe, binding].flatMap((one) => (one.ok ? [] : faultsOf(one.refusal))), start: null };
  }
  const bytes = Buffer.from(text);
  const check = plannerOf(binding.value.binding).checkOf(binding.value.binding, bytes, file);
  if (!check.ok) return { faults: faultsOf(check.refusal), start: null };
  const placed = placedIn(fleet.clusters, binding.value);
  const { target, node } = placed.binding;
  const around: Fleet = { ...fleet, bindings: withServerLogins(new Map([...fleet.bindings, [target, placed]])) };
  const bound = around.bindings.get(target) ?? placed;
  const others = [...fleet.bindings.values()].filter((other) => other.binding.target !== target);
  const { faults } = bindTogether([...others, bound]);
  if (faults.length > 0) return { faults, start: null };
  const checked = check.value({
    fleet: around,
    machine: isClusterBinding(bound.binding) ? node : machine,
    binding: bound,
    facts: grantedFacts(digestBytes(bytes), bound),
    hostFacts: { ...(await host.look(hostQuestions(around, bound))), signer: GRANTED_SIGNER },
  });
  return checked.ok ? { faults: [], start: checked.value } : { faults: faultsOf(checked.refusal), start: null };
}

const GRANTED_SIGNER = seen({ keyId: 'ed25519:draft', publicKey: Buffer.alloc(32).toString('base64') });

function grantedFacts(digest: Digest, { binding: { source } }: BindingDocument): SourceFacts {
  const { origin, ref, minimum_revision: commit } = source;
  return {
    origin,
    ref,
    selection: 'ref-head',
    objectFormat: commit.length === 40 ? 'sha1' : 'sha256',
    commit,
    tree: commit,
    recipePath: source.recipe,
    recipeBlob: commit,
    recipeDigest: digest,
    gitlinks: [],
    lfsPointers: source.lfs_pointers,
    authorization: null,
    minimumRevision: commit,
  };
}
