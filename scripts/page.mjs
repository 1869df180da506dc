// Builds the page alone.
import { buildPage } from './lib/build-page.mjs';

await buildPage();
