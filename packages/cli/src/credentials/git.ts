// `idunn secret git`: the Git credentials that several services share.
import type { Answer, GitCredentials } from '@idunn/client';
import { type CommonOptions, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';
import { type ChangeOptions, inFleet, why } from '../secrets/secret.ts';
import { typedText } from '../variables/env.ts';

type Credential = GitCredentials['credentials'][number];

function renderStored({ credentials }: GitCredentials, stored: Credential['kind']): string[] {
  return credentials
    .filter(({ kind }) => kind === stored)
    .flatMap(({ scope, kind, publicKey, services }) => [
      `Stored the shared ${kind} of ${scope}.`,
      ...(publicKey ? ['Add its public half to an account that may read the repositories:', publicKey] : []),
      services.length > 0
        ? `Used by ${services.join(', ')}. The next fetch has the new ${kind}.`
        : 'To use it, run idunn edit SERVICE --repository ADDRESS, or add a service in the dashboard.',
    ]);
}

function renderCredentials({ credentials }: GitCredentials, style: Style): string[] {
  if (credentials.length === 0) return ['No shared Git credentials. idunn secret git set github.com/OWNER stores one.'];
  return [
    ...table([
      ['FOR', 'KIND', 'USED BY'].map((title) => style.dim(title)),
      ...credentials.map(({ scope, kind, services }) => [scope, kind, services.join(', ') || '-']),
    ]),
    ...credentials.flatMap(({ scope, publicKey }) => (publicKey ? `The public key of ${scope}: ${publicKey}` : [])),
  ];
}

export const setGitToken = (environment: Environment, scope: string, options: ChangeOptions & { user?: string }) =>
  inFleet(environment, options, (context) => {
    async function store(): Promise<Answer<GitCredentials>> {
      // Check first, so that the user does not type a token for an unreachable daemon.
      const reached = await context.client.version();
      const token = reached.ok ? await typedText(environment, 'the token') : reached;
      if (!token.ok) return token;
      const { user } = options;
      return context.client.setGitToken({ scope, token: token.value, ...(user && { user }), ...why(options) });
    }
    return show(context, store(), (stored) => renderStored(stored, 'token'));
  });

export const makeGitKey = (environment: Environment, scope: string, options: ChangeOptions & { replace?: true }) =>
  inFleet(environment, options, (context) =>
    show(context, context.client.makeGitKey({ scope, replace: options.replace, ...why(options) }), (stored) =>
      renderStored(stored, 'key'),
    ),
  );

export const listGitCredentials = (environment: Environment, options: CommonOptions) =>
  inFleet(environment, options, (context) =>
    show(context, context.client.gitCredentials(), (list) => renderCredentials(list, context.style)),
  );

export const removeGitCredential = (
  environment: Environment,
  scope: string,
  options: ChangeOptions & { kind?: Credential['kind'] },
) =>
  inFleet(environment, options, (context) =>
    show(context, context.client.removeGitCredential({ scope, kind: options.kind, ...why(options) }), (removed) =>
      removed.credentials.map((one) => `Removed the shared ${one.kind} of ${one.scope}.`),
    ),
  );
