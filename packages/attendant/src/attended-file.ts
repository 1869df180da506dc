import { type Outcome, ok, readPlainFile, refusal, refused, replaceFile } from '@idunn/kernel';
import { messageOf } from '@idunn/workload/attending';
import { type AttendedRecord, attendedFileSchema } from './model/record.ts';

/** The largest file that is read. It easily fits 10,000 programs. */
const BOOK_LIMIT_BYTES = 67_108_864;

/** Caches each record's JSON, because a change to one program rewrites the whole file. */
const texts = new WeakMap<AttendedRecord, string>();

function textOf(record: AttendedRecord): string {
  const known = texts.get(record);
  if (known !== undefined) return known;
  const text = JSON.stringify(record);
  texts.set(record, text);
  return text;
}

interface Head {
  readonly fleet: string;
  readonly bootId: string;
}

/**
 * Stores the attended activations in one file that is replaced atomically, so a new attendant can resume after a crash.
 */
export class AttendedFile {
  readonly #path: string;
  readonly #head: Head;
  readonly #render: () => readonly AttendedRecord[];
  #writing: Promise<Outcome<'kept'>> | null = null;
  #due: Promise<Outcome<'kept'>> | null = null;

  constructor(path: string, head: Head, render: () => readonly AttendedRecord[]) {
    this.#path = path;
    this.#head = head;
    this.#render = render;
  }

  /**
   * Reads what an earlier attendant saved during this boot. An unreadable file is refused as
   * `attendant-file-unreadable`, never treated as empty (F9).
   */
  async read(): Promise<Outcome<readonly AttendedRecord[]>> {
    try {
      const bytes = await readPlainFile(this.#path, { limitBytes: BOOK_LIMIT_BYTES });
      if (bytes === null) return ok([]);
      const content = attendedFileSchema.parse(JSON.parse(bytes.toString('utf8')));
      if (content.fleet !== this.#head.fleet) return this.#unreadable(`it belongs to fleet ${content.fleet}`);
      return ok(content.bootId === this.#head.bootId ? content.attended : []);
    } catch (error) {
      return this.#unreadable(messageOf(error));
    }
  }

  /**
   * Resolves when all currently attended activations are saved. Calls made during a write are merged into one further
   * write.
   */
  keep(): Promise<Outcome<'kept'>> {
    if (this.#writing === null) {
      this.#writing = this.#write().finally(() => {
        this.#writing = null;
      });
      return this.#writing;
    }
    this.#due ??= this.#writing.then(() => {
      this.#due = null;
      return this.keep();
    });
    return this.#due;
  }

  async #write(): Promise<Outcome<'kept'>> {
    const head = JSON.stringify({ schema: 'idunn.attended/v1', ...this.#head }).slice(0, -1);
    const content = `${head},"attended":[${this.#render().map(textOf).join(',')}]}\n`;
    // Activations end at reboot, so the file does not need to survive one.
    const written = await replaceFile(this.#path, content, 'process');
    if (written.kind !== 'failed') return ok('kept');
    return refused(refusal('attendant-file-not-written', `${this.#path} cannot be written: ${written.because}.`));
  }

  #unreadable(because: string): Outcome<never> {
    return refused(refusal('attendant-file-unreadable', `${this.#path} cannot be read: ${because}.`));
  }
}
