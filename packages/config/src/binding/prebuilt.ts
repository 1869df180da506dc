import { z } from 'zod';
import { positive } from '../document/fields.ts';

const GIBIBYTE = 1_024 ** 3;
export const PREBUILT_LIMIT_BYTES = 64 * GIBIBYTE;

/** A URL prefix must end in a slash, so it cannot match another host or a sibling path. */
const urlPrefix = z
  .string()
  .max(2_048)
  .refine(
    (text) => text.endsWith('/') && !/[?#]/.test(text) && parsePlainHttpsUrl(text) !== null,
    'an https URL that ends in a slash, without user, password or query',
  );

/** `[prebuilt]`: the target is never built here. The table lists the allowed ways to supply its artifacts. */
export const prebuiltTable = z
  .strictObject({
    upload: z.boolean().default(false),
    urls: z.array(urlPrefix).max(256).default([]),
    max_bytes: positive(PREBUILT_LIMIT_BYTES).default(GIBIBYTE),
  })
  .refine(({ upload, urls }) => upload || urls.length > 0, 'upload = true, or urls, or both');

export type PrebuiltTable = z.infer<typeof prebuiltTable>;

/**
 * Whether the binding allows an artifact from this URL, or with `null` an upload (I11). URLs are compared as they will
 * be requested, with dot segments resolved.
 */
export function admitsPrebuilt(table: PrebuiltTable | undefined, url: string | null): boolean {
  if (table === undefined || url === null) return table?.upload === true;
  const requested = parsePlainHttpsUrl(url);
  // Refuse `..` in its encoded forms too, because some servers decode a slash before they resolve dot segments.
  if (requested === null || /(?:\/|%2f|%5c)(?:\.|%2e){2}(?:\/|%2f|%5c|;|$)/i.test(requested.pathname)) return false;
  return table.urls.some((admitted) => requested.href.startsWith(new URL(admitted).href));
}

function parsePlainHttpsUrl(text: string): URL | null {
  const url = URL.parse(text);
  return url?.protocol === 'https:' && url.username === '' && url.password === '' ? url : null;
}
