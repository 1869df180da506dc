import type { AnswerHead } from '../http/answer-head.ts';
import { without } from '../http/fields.ts';
import type { RequestHead } from '../http/request-head.ts';
import { namesGzipTag, withGzipTag, withOriginalTags } from './entity-tags.ts';
import { GzipBody } from './gzip-body.ts';
import { isCompressible, wantsGzip, withVary } from './negotiation.ts';
import type { CompressionBudget } from './time-budget.ts';

const ONLY_WHEN_PLAIN: ReadonlySet<string> = new Set(['accept-ranges']);

/** Compresses the response to one request, if both the request and the response allow it. */
export class Compression {
  readonly #request: RequestHead;
  readonly #budget: CompressionBudget;
  #body: GzipBody | null = null;

  constructor(request: RequestHead, budget: CompressionBudget) {
    this.#request = request;
    this.#budget = budget;
  }

  /** The request as the service gets it. */
  get forwarded(): RequestHead {
    return { ...this.#request, lines: withOriginalTags(this.#request.lines) };
  }

  /** Decides whether to compress the response, and returns the head that the client gets. */
  answer(head: AnswerHead): AnswerHead {
    if (head.status === 304) return { ...head, lines: this.#notModified(head.lines) };
    if (!isCompressible(head)) return head;
    const lines = withVary(head.lines);
    if (head.status === 206 || !wantsGzip(this.#request) || !this.#budget.hasTime()) return { ...head, lines };
    if (this.#request.method !== 'HEAD') this.#body = new GzipBody(this.#budget);
    const encoded = `${withGzipTag(without(lines, ONLY_WHEN_PLAIN))}Content-Encoding: gzip\r\n`;
    return { ...head, lines: encoded, framing: 'chunked' };
  }

  encode(piece: Buffer, isLast: boolean): Buffer {
    return this.#body?.encode(piece, isLast) ?? piece;
  }

  /**
   * Adjusts the `ETag` and `Vary` of a 304, because a cache replaces its stored fields with them (RFC 9111, 3.2). A 304
   * without `Vary` needs none, because the cache then keeps the stored field.
   */
  #notModified(lines: string): string {
    const tagged = namesGzipTag(this.#request.lines, lines) ? withGzipTag(lines) : lines;
    return /^vary:/im.test(tagged) ? withVary(tagged) : tagged;
  }
}
