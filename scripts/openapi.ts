import { openApiDocument } from '@idunn/daemon/openapi';

process.stdout.write(`${JSON.stringify(openApiDocument(), null, 2)}\n`);
