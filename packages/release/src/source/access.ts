import { type Binding, compileSecrets, hostKeyOf, inherited, type SecretGrant, type SourceFacts } from '@idunn/config';

/** The access settings for one origin. They name a secret, and never contain its value (F30). */
export interface OriginAccess {
  /** The deploy key of an ssh origin, or the token of an https origin. */
  readonly credential: SecretGrant | null;
  readonly tokenUser: string;
  /** Each is `TYPE KEY`. */
  readonly hostKeys: readonly string[];
  /** A PEM file to trust for an https origin, instead of the system's certificates. */
  readonly caFile: string | null;
}

/** GitHub requires this name. GitLab and Gitea accept any name with a personal or project token. */
export const TOKEN_USER = 'x-access-token';

/**
 * The access that a binding grants for an origin. Returns `null` for an origin that it does not name, which gets no
 * credential (I11).
 */
export function accessTo(binding: Binding, origin: string): OriginAccess | null {
  const { source } = binding;
  const entry = [source, ...source.submodule].find((candidate) => candidate.origin === origin);
  if (entry === undefined) return null;
  const access = inherited(source, entry);
  const name = (access.deploy_key ?? access.token)?.secret;
  return {
    credential: name === undefined ? null : (compileSecrets(binding, {}, [name])[0] ?? null),
    tokenUser: access.token_user ?? TOKEN_USER,
    hostKeys: (access.host_keys ?? []).flatMap((line) => hostKeyOf(line) ?? []),
    caFile: access.ca_file ?? null,
  };
}

/** Adds the sources of the origins' credentials to the facts. Returns the facts unchanged if there are none. */
export function withCredentials(binding: Binding, facts: SourceFacts): SourceFacts {
  const used = [facts, ...facts.gitlinks].flatMap(({ origin }) => accessTo(binding, origin)?.credential ?? []);
  const credentials = [...new Map(used.map((credential) => [credential.name, credential])).values()];
  return credentials.length === 0 ? facts : { ...facts, credentials };
}
