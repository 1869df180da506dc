import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { getCACertificates } from 'node:tls';
import { NETWORK_VARIABLES } from '@idunn/kernel';
import { follow } from '../adapters/https-inputs.ts';

const DOWNLOAD_LIMIT_BYTES = 128 * 1_048_576;
/** The system's root certificates on Debian and on Fedora. */
const BUNDLES = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt'];

export const systemBundle = (): string | undefined => BUNDLES.find((file) => existsSync(file));

/** Where packages come from, by the settings that conda and npm would use on this machine. */
export async function openMirrors(environment: Readonly<Record<string, string | undefined>>, signal: AbortSignal) {
  const textOf = (file = ''): Promise<string> => readFile(file, 'utf8').catch(() => '');
  const setting = async (pattern: RegExp, ...files: readonly string[]) =>
    pattern.exec((await Promise.all(files.map(textOf))).join('\n'))?.[1];
  const { HOME, CONDA_CHANNEL_ALIAS, SSL_CERT_FILE: bundle = systemBundle(), NODE_EXTRA_CA_CERTS } = environment;
  const conda =
    CONDA_CHANNEL_ALIAS ??
    (await setting(/^channel_alias: *["']?([^\s"']+)/m, `${HOME}/.condarc`, '/etc/conda/.condarc'));
  const npm =
    environment['npm_config_registry'] ??
    environment['NPM_CONFIG_REGISTRY'] ??
    (await setting(/^registry *= *(\S+)/m, `${HOME}/.npmrc`, '/etc/npmrc'));
  const variables = Object.fromEntries(NETWORK_VARIABLES.map((name) => [name, environment[name]]));
  const ca = [...getCACertificates(), await textOf(bundle), await textOf(NODE_EXTRA_CA_CERTS)].join('\n');
  const agent = new Agent({ proxyEnv: variables });

  /** `hash` is `sha256-` or `sha512-` and base64, as npm writes it. */
  async function get(url: string, hash?: string): Promise<Buffer> {
    const [{ host, pathname }, chunks] = [new URL(url), [] as Buffer[]];
    const accept = 'application/vnd.npm.install-v1+json, */*';
    let bytes = 0;
    try {
      for await (const chunk of (await follow(url, { signal, ca, agent, accept })) as AsyncIterable<Buffer>) {
        bytes += chunk.length;
        if (bytes > DOWNLOAD_LIMIT_BYTES) throw new Error('it is too large');
        chunks.push(chunk);
      }
      const [body, algorithm = ''] = [Buffer.concat(chunks), hash?.split('-')[0]];
      if (hash === undefined || hash === `${algorithm}-${createHash(algorithm).update(body).digest('base64')}`)
        return body;
      throw new Error('it does not have the pinned digest');
    } catch (error) {
      throw new Error(`${host}${pathname}: ${(error as Error).message}`, { cause: error });
    }
  }

  return {
    conda: `${(conda ?? 'https://conda.anaconda.org').replace(/\/$/, '')}/conda-forge`,
    npm: (npm ?? 'https://registry.npmjs.org').replace(/\/$/, ''),
    /** For micromamba, whose curl reads the proxies' variables. */
    variables: { ...variables, MAMBA_SSL_VERIFY: bundle },
    get,
  };
}
