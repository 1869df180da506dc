// Makes `dist/`, the content of the package, from this checkout as it is built.
import { bundleCommand } from './lib/bundle-command.mjs';

await bundleCommand();
