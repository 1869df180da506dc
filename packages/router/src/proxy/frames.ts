/** The longest frame header: two bytes, eight of length, four of mask. */
const HEADER_BYTES = 14;
const OPCODE_CLOSE = 0x8;
/** The close code that stands for a close frame without a code (RFC 6455, 7.1.5). */
const NO_CODE = 1005;

/**
 * Tracks the frame boundaries in one direction of a WebSocket (RFC 6455, 5.2), so that a frame can be inserted between
 * two others. It stores at most a header and a close code.
 */
export class Frames {
  readonly #header = Buffer.alloc(HEADER_BYTES);
  #headerRead = 0;
  #payloadLeft = 0;
  #closing = false;
  #code = 0;
  #codeBytes = 0;

  /** Whether the stream is between two frames. */
  get between(): boolean {
    return this.#headerRead === 0 && this.#payloadLeft === 0;
  }

  /** A close frame has begun: no frame may follow it. */
  get closing(): boolean {
    return this.#closing;
  }

  /** The code of a server's close frame, which is not masked; `null` until it has come. */
  get closeCode(): number | null {
    if (this.#codeBytes === 2) return this.#code;
    return this.#closing && this.between ? NO_CODE : null;
  }

  /** Advances from `at` to the end of the current frame or of the chunk, and returns that position. */
  walk(chunk: Buffer, at: number): number {
    let offset = at;
    while (offset < chunk.length) {
      if (this.#payloadLeft > 0) {
        const step = Math.min(this.#payloadLeft, chunk.length - offset);
        if (this.#closing) this.#readCode(chunk.subarray(offset, offset + step));
        this.#payloadLeft -= step;
        offset += step;
      } else {
        this.#header[this.#headerRead++] = chunk[offset++] ?? 0;
        if (this.#headerRead < headerBytes(this.#header, this.#headerRead)) continue;
        this.#payloadLeft = payloadBytes(this.#header);
        this.#closing ||= ((this.#header[0] ?? 0) & 0x0f) === OPCODE_CLOSE;
        this.#headerRead = 0;
      }
      if (this.#payloadLeft === 0) return offset;
    }
    return offset;
  }

  #readCode(payload: Buffer): void {
    for (const byte of payload.subarray(0, 2 - this.#codeBytes)) {
      this.#code = this.#code * 256 + byte;
      this.#codeBytes++;
    }
  }
}

const lengthCode = (header: Buffer): number => (header[1] ?? 0) & 0x7f;

function headerBytes(header: Buffer, bytesRead: number): number {
  if (bytesRead < 2) return 2;
  const code = lengthCode(header);
  const masked = ((header[1] ?? 0) & 0x80) !== 0;
  return 2 + (code === 126 ? 2 : code === 127 ? 8 : 0) + (masked ? 4 : 0);
}

function payloadBytes(header: Buffer): number {
  const code = lengthCode(header);
  if (code === 126) return header.readUInt16BE(2);
  return code === 127 ? Number(header.readBigUInt64BE(2)) : code;
}

const REASON = Buffer.from('the service is being replaced');

/** A server's close frame 1001, "going away". */
export const GOING_AWAY = Buffer.concat([Buffer.from([0x88, 2 + REASON.length, 0x03, 0xe9]), REASON]);
