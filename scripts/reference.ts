import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { referencePages } from './lib/reference.ts';

// Writes docs/reference. tests/house/site.test.ts fails while a page there is out of date.
for (const [name, page] of Object.entries(await referencePages())) {
  writeFileSync(join(import.meta.dirname, '..', name), page);
}
