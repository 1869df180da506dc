import { parseEnv } from 'node:util';
import { type Answer, answered, type CertificateAnswer, declined, type WildcardList } from '@idunn/client';
import type { Context } from '../context.ts';
import { withConsent } from './terms.ts';

const INPUT_LIMIT_BYTES = 65_536;
const ASSIGNMENT = /^(?:export )?[A-Z][A-Z0-9]*_[A-Z0-9_]+=[^=\s]/m;

/** Reads the provider's credentials, saves the wildcard, and resolves once its order has begun. */
export async function saveWildcard(
  context: Context,
  name: string,
  provider: string,
  hasAgreed: boolean | undefined,
): Promise<Answer<CertificateAnswer>> {
  const listed = await context.client.wildcards();
  if (!listed.ok) return listed;
  const expected = listed.value.providers.find(({ code }) => code === provider)?.credentials ?? [];
  const credentials = await readCredentials(context, provider, expected);
  if (!credentials.ok) return credentials;
  return withConsent(context, hasAgreed, (agreeToTerms) =>
    context.client.setWildcard({ name, provider, credentials: credentials.value, agreeToTerms }),
  );
}

/** The input is lines of `NAME=value`. If the provider has only one credential, its bare value will do. */
async function readCredentials(
  { environment }: Context,
  provider: string,
  expected: Readonly<WildcardList['providers'][number]['credentials']>,
): Promise<Answer<Record<string, string>>> {
  const only = expected.length === 1 ? expected[0] : undefined;
  const lines = expected.map(({ name }) => `${name}=…`).join(' and ') || 'NAME=value';
  const input = await environment.secretInput?.(
    only === undefined
      ? { text: `Type the lines ${lines}, then press Ctrl-D (hidden): `, endsWith: 'ctrl-d' }
      : { text: `${only.label} of ${provider} (hidden): `, endsWith: 'line' },
    INPUT_LIMIT_BYTES,
  );
  const text = input?.toString().trim() ?? '';
  if (ASSIGNMENT.test(text)) return answered(parseEnv(text) as Record<string, string>);
  if (only !== undefined && text !== '') return answered({ [only.name]: text });
  const remedy = `Type or pipe in the lines ${lines}. See https://go-acme.github.io/lego/dns/${provider}/.`;
  return declined('request-invalid', `No credentials were given for ${provider}.`, remedy);
}
