// Reduces a response's body to what a comparison needs.
import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { brotliDecompressSync, constants, unzipSync, zstdDecompressSync } from 'node:zlib';
import { type PageAsset, readHtml } from '@idunn/kernel/text';

/** A compressed body that unpacks to more than this is not read. */
const UNPACKED_BYTES = 8 * 1_048_576;
/** A single-page app shows at most a few words, such as "Loading", before its scripts run. */
const SHELL_CHARACTERS = 100;

export interface PageContent {
  readonly headers: IncomingHttpHeaders;
  /** As far as it was read. */
  readonly body: Buffer;
}

export interface Summary {
  readonly digest: string;
  readonly isShell: boolean;
  /** `null` if the response is no web page. */
  readonly assets: readonly PageAsset[] | null;
}

/** Unpacks the body. Returns an empty text if that fails. */
export function textOf({ headers, body }: PageContent): string {
  const limit = { maxOutputLength: UNPACKED_BYTES };
  try {
    switch (headers['content-encoding']) {
      case 'gzip':
      case 'deflate':
        return unzipSync(body, { ...limit, finishFlush: constants.Z_SYNC_FLUSH }).toString();
      case 'br':
        return brotliDecompressSync(body, { ...limit, finishFlush: constants.BROTLI_OPERATION_FLUSH }).toString();
      case 'zstd':
        return zstdDecompressSync(body, limit).toString();
      default:
        return body.toString();
    }
  } catch {
    return '';
  }
}

/** Some apps send scripts as `text/html`, and others send pages without a type. So the body must agree. */
export const isWebPage = (content: PageContent): boolean =>
  /html|^$/i.test(content.headers['content-type'] ?? '') && /^\s*</.test(textOf(content));

export function summarize(content: PageContent, url: URL): Summary {
  const page = isWebPage(content) ? readHtml(textOf(content), url) : null;
  // One and the same page may still differ in a token of its markup, or in a time that it shows.
  const words = page === null ? textOf(content) : `${page.title}\n${page.text}`;
  return {
    digest: createHash('sha256').update(words.replace(/\d+/g, '0')).digest('hex').slice(0, 16),
    isShell: page !== null && page.hasScripts && page.text.length <= SHELL_CHARACTERS,
    assets: page?.assets ?? null,
  };
}
