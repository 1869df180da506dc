// A strong tag promises exact bytes (RFC 9110, 8.8.1), so a compressed answer gets a weak one. A weak tag would fail
// every `If-Match`, so the router marks its own and gives the service the original back.

const STRONG_TAG = /^etag:[ \t]*"([^"\r]*)"/im;
const CONDITION = /^if-(?:none-)?match:[^\r]*/gim;
const MARKED_TAG = /W\/"([^"]*)\+gzip"/g;

const marked = (tag: string): string => `W/"${tag}+gzip"`;

export const withGzipTag = (answerLines: string): string =>
  answerLines.replace(STRONG_TAG, (_, tag: string) => `ETag: ${marked(tag)}`);

/** `If-Range` keeps its marked tag. It then fails, so that no client joins plain bytes to compressed ones. */
export const withOriginalTags = (requestLines: string): string =>
  requestLines.replace(CONDITION, (line) => line.replace(MARKED_TAG, '"$1"'));

/** Whether the request named the compressed form of the answer's tag. */
export function namesGzipTag(requestLines: string, answerLines: string): boolean {
  const tag = STRONG_TAG.exec(answerLines)?.[1];
  return tag !== undefined && requestLines.includes(marked(tag));
}
