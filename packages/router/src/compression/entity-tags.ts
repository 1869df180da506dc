// Rewrites ETags for compressed responses. A strong ETag promises exact bytes (RFC 9110, 8.8.1), so a compressed
// response gets a weak one. A weak ETag would fail every `If-Match`, so the router marks the tags that it weakened with
// `+gzip`, and restores the original in requests to the service.

const STRONG_TAG = /^etag:[ \t]*"([^"\r]*)"/im;
const CONDITION = /^if-(?:none-)?match:[^\r]*/gim;
const MARKED_TAG = /W\/"([^"]*)\+gzip"/g;

const marked = (tag: string): string => `W/"${tag}+gzip"`;

export const withGzipTag = (answerLines: string): string =>
  answerLines.replace(STRONG_TAG, (_, tag: string) => `ETag: ${marked(tag)}`);

/**
 * Restores the service's ETags in `If-Match` and `If-None-Match`. `If-Range` keeps its marked tag and so never matches,
 * which keeps a client from joining plain bytes to compressed ones.
 */
export const withOriginalTags = (requestLines: string): string =>
  requestLines.replace(CONDITION, (line) => line.replace(MARKED_TAG, '"$1"'));

/** Whether the request named the compressed form of the answer's tag. */
export function namesGzipTag(requestLines: string, answerLines: string): boolean {
  const tag = STRONG_TAG.exec(answerLines)?.[1];
  return tag !== undefined && requestLines.includes(marked(tag));
}
