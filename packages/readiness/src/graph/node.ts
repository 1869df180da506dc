/** docs/reference/recipe.md gives the meaning of each kind. */
export type DependencyKind = 'bootstrap' | 'required' | 'optional' | 'shared-infrastructure' | 'private' | 'external';

interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Need {
  readonly kind: DependencyKind;
  readonly capability: string;
  readonly schema: string;
  /** Set if the need comes from a link in the binding. It asks for no schema, and at most for openings. */
  readonly link?: { readonly port: number; readonly through?: readonly string[] };
}

/** A need that is bound. Without a provider it is external, or optional and unmet. */
export interface Dependency extends Need {
  readonly provider: string | null;
  /** The address that the dependent was given. */
  readonly address?: Address;
}

/** A need that is not bound yet, with the targets that the bindings allow to meet it. */
export interface OpenNeed extends Need {
  readonly candidates: readonly string[];
}

/** One release of a target, as far as other targets are concerned. */
export interface GraphNode<D extends Need = Dependency> {
  readonly target: string;
  readonly capabilities: readonly {
    readonly name: string;
    readonly schema: string;
    readonly compatible: readonly string[];
  }[];
  /** Where the target's stable route is reached from this machine. */
  readonly address: Address | null;
  /** The ways to the target beside its route, such as `network backend` or `port 5432`. */
  readonly openings?: readonly string[];
  readonly dependencies: readonly D[];
  readonly after: readonly string[];
  readonly before: readonly string[];
  readonly conflicts: readonly string[];
}

type Offering = Pick<GraphNode, 'target' | 'capabilities' | 'address' | 'openings'>;

const schemasOf = ({ capabilities }: Offering, capability: string): readonly string[] =>
  capabilities.filter(({ name }) => name === capability).flatMap(({ schema, compatible }) => [schema, ...compatible]);

export const offers = (node: Offering, { capability, schema, link }: Need): boolean =>
  link !== undefined || schemasOf(node, capability).includes(schema);

/** A schema is usually named after its capability, so the capability is then omitted. */
export const needText = ({ capability, schema }: Need): string =>
  schema.startsWith(`${capability}/`) ? schema : `${capability} (${schema})`;

/** Why a release cannot serve a need, as the rest of a sentence about it; `null` if it can. */
export function shortfall(node: Offering, need: Need & Pick<Dependency, 'address'>): string | null {
  const schemas = need.link ? [need.schema] : schemasOf(node, need.capability);
  if (schemas.length === 0) return `does not provide ${need.capability}`;
  if (!schemas.includes(need.schema)) return `serves only ${schemas.join(', ')}`;
  const { address, link: { through } = {} } = need;
  if (through !== undefined) {
    const closed = through.find((opening) => !node.openings?.includes(opening));
    return closed === undefined ? null : `does not share the ${closed}`;
  }
  if (address === undefined || (address.host === node.address?.host && address.port === node.address.port)) return null;
  return `is not routed at ${address.host}:${address.port}`;
}

/** The dependencies on the fleet's targets that can block a deployment. */
export const hardDependencies = ({ dependencies }: GraphNode): readonly (Dependency & { provider: string })[] =>
  dependencies.flatMap(({ provider, ...need }) =>
    provider === null || need.kind === 'optional' ? [] : [{ ...need, provider }],
  );
