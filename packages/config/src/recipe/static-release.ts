import { z } from 'zod';
import { id, relativePath } from '../document/fields.ts';

const LIST_LIMIT = 64;
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]{1,128}$/;
/** Headers that frame a response, validate its bytes, or are meant for the router. */
const OWN_HEADERS = [
  /^(?:connection|content-length|keep-alive|te|trailer|transfer-encoding|upgrade)$/i,
  /^(?:accept-ranges|content-range|etag|last-modified)$/i,
  /^idunn-/i,
];

const values = z
  .record(
    z.string(),
    z
      .string()
      .max(8_192)
      .regex(/^[\t -~]*$/, 'one line of ASCII; in a """ string, end each line with a backslash'),
  )
  .superRefine((headers, context) => {
    for (const name of Object.keys(headers)) {
      const say = (message: string): void => context.addIssue({ code: 'custom', path: [name], message });
      if (!HEADER_NAME.test(name)) say('the name of a header has no space or colon');
      else if (OWN_HEADERS.some((own) => own.test(name))) say('the file server decides this header; take it out');
    }
  });

const headers = z.strictObject({
  path: z.string().max(1_024).regex(/^\//, 'a path that begins with a slash, such as "/*" or "/index.html"'),
  values,
});

const dotfile = z
  .string()
  .max(255)
  .regex(/^\.(?!\.?$)[^/*]+$/, 'a single name that begins with a dot, such as ".vite"');

export const staticRelease = z.strictObject({
  artifact: id,
  fallback: relativePath.optional(),
  dotfiles: z.array(dotfile).max(LIST_LIMIT).optional(),
  headers: z.array(headers).max(LIST_LIMIT).optional(),
});
