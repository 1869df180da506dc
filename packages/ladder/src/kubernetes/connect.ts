import type { RequestOptions } from 'node:https';
import { resolve } from 'node:path';
import { type Outcome, ok, refusal, refused, systemTimers, type Timers } from '@idunn/kernel';
import type { KubeConfig, User } from '@kubernetes/client-node';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import type { KubeAnswer, KubeApi, KubeRequest } from './api.ts';
import type * as Client from './client.ts';

export interface ClusterOptions {
  /** A kubeconfig as text. */
  readonly kubeconfig: string;
  /** The base for the kubeconfig's relative paths. Defaults to the working directory. */
  readonly directory?: string;
  /** The context to use. Defaults to the kubeconfig's current context. */
  readonly context?: string;
  /** Defaults to the system's timers. */
  readonly timers?: Timers;
  /** How long one answer may take. */
  readonly requestMs?: number;
}

const REQUEST_MS = 30_000;

/**
 * Connects with a kubeconfig. The official client is loaded only here, and handles certificates, tokens and credential
 * programs. Its typed models are bypassed, because they drop unknown fields.
 */
export async function connectCluster(options: ClusterOptions): Promise<Outcome<KubeApi>> {
  const loaded = await loadConfig(options);
  if (!loaded.ok) return loaded;
  const { client, config, server } = loaded.value;
  const { createConfiguration, HttpMethod, RequestContext, Watch } = client;
  const { timers = systemTimers, requestMs = REQUEST_MS } = options;
  const { httpApi } = createConfiguration();
  const methods = { GET: HttpMethod.GET, PATCH: HttpMethod.PATCH, DELETE: HttpMethod.DELETE };

  return ok({
    server,
    async request({ method, path, query = {}, body }: KubeRequest): Promise<KubeAnswer> {
      const context = new RequestContext(`${server}${path}`, methods[method]);
      for (const [name, value] of Object.entries(query)) context.setQueryParam(name, value);
      context.setHeaderParam('Accept', 'application/json');
      if (body !== undefined) {
        context.setHeaderParam('Content-Type', body.type);
        context.setBody(JSON.stringify(body.value));
      }
      await config.applySecurityAuthentication(context);
      const abort = new AbortController();
      const withdraw = timers.after(requestMs, () => abort.abort());
      context.setSignal(abort.signal);
      try {
        const answer = await httpApi.send(context).toPromise();
        return { status: answer.httpStatusCode, body: parsed(await answer.body.text()) };
      } finally {
        withdraw();
      }
    },
    async watch(path, query, heard) {
      const { promise: ended, resolve } = Promise.withResolvers<string>();
      const controller = await new Watch(config).watch(path, { ...query }, heard, (error: unknown) =>
        resolve(
          error === null || error === undefined
            ? 'the server closed it'
            : error instanceof Error
              ? error.message
              : 'it broke off',
        ),
      );
      return { ended, stop: () => controller.abort() };
    },
  });
}

/** A cluster's address and credentials, for a caller that keeps its own connections. */
export interface ClusterAccess {
  readonly server: string;
  /** TLS settings and headers for one request. Tokens expire, so ask each time. It has an `agent` only for a proxy. */
  requestOptions(): Promise<RequestOptions>;
}

export async function accessCluster(options: ClusterOptions): Promise<Outcome<ClusterAccess>> {
  const loaded = await loadConfig(options);
  if (!loaded.ok) return loaded;
  const { config, server } = loaded.value;
  return ok({
    server,
    async requestOptions() {
      const filled: RequestOptions = {};
      await config.applyToHTTPSOptions(filled);
      return config.getCurrentCluster()?.proxyUrl ? filled : { ...filled, agent: undefined };
    },
  });
}

interface LoadedConfig {
  readonly client: typeof Client;
  readonly config: KubeConfig;
  readonly server: string;
}

async function loadConfig(options: ClusterOptions): Promise<Outcome<LoadedConfig>> {
  const client = await import('./client.ts').catch((error: unknown) => String(error));
  if (typeof client === 'string') {
    return refused(refusal('cluster-client-missing', `@kubernetes/client-node could not be loaded: ${client}.`));
  }
  const config = new client.KubeConfig();
  const unusable = readConfig(config, options);
  if (unusable !== null) return refused(refusal('kubeconfig-unusable', unusable));
  return ok({ client, config, server: config.getCurrentCluster()?.server ?? '' });
}

/** Why the kubeconfig cannot be used, in a sentence; `null` when it can. */
function readConfig(config: KubeConfig, { kubeconfig, context, directory = '' }: ClusterOptions): string | null {
  try {
    config.loadFromString(kubeconfig);
    config.users = withTokenFiles(config.users, kubeconfig, directory);
    config.makePathsAbsolute(resolve(directory));
  } catch (error) {
    return `The kubeconfig cannot be read: ${whyUnreadable(error)}.`;
  }
  const names = config.getContexts().map(({ name }) => name);
  if (context !== undefined && !names.includes(context)) {
    return `The kubeconfig has no context ${context}; it has ${names.join(', ') || 'none'}.`;
  }
  if (context !== undefined) config.setCurrentContext(context);
  const server = config.getCurrentCluster()?.server;
  if (server === undefined) return 'The kubeconfig names no cluster for its context.';
  if (!URL.canParse(server)) return 'The kubeconfig names a server that is not a URL.';
  const { username, password } = new URL(server);
  return username + password === '' ? null : 'The kubeconfig has credentials in the URL of its server.';
}

/**
 * The client ignores `tokenFile`, which names a token that gets renewed. Its `tokenFile` auth provider does reread the
 * file, so use that.
 */
function withTokenFiles(users: readonly User[], kubeconfig: string, directory: string): User[] {
  const read = tokenFilesSchema.safeParse(parseDocument(kubeconfig).toJS());
  const files = new Map(read.data?.users.map(({ name, user }) => [name, user?.tokenFile]));
  return users.map((user) => {
    const file = files.get(user.name);
    if (file === undefined) return user;
    return { ...user, authProvider: { name: 'tokenFile', config: { tokenFile: resolve(directory, file) } } };
  });
}

const tokenFilesSchema = z.object({
  users: z.array(z.object({ name: z.string(), user: z.object({ tokenFile: z.string().optional() }).nullish() })),
});

/**
 * Describes a parse error by its reason and line. The parser's full message quotes the nearby lines, which may contain
 * tokens (F30).
 */
function whyUnreadable(error: unknown): string {
  if (!(error instanceof Error)) return 'it is no kubeconfig';
  if (!('reason' in error && typeof error.reason === 'string')) return error.message;
  const mark = 'mark' in error ? (error.mark as { readonly line?: number } | null) : null;
  return `${error.reason}${typeof mark?.line === 'number' ? ` in line ${mark.line + 1}` : ''}`;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // A proxy may respond with HTML. The status is then enough.
    return null;
  }
}
