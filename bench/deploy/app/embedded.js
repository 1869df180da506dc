// The application with Idunn's library, which opens the database with the same journal and the same sync.
import { Idunn, NotWriter } from '#workload';
import { createApplication, SCHEMA } from './server.js';

const idunn = await Idunn.connect({ stateSchema: 'events/1' });
const store = idunn.store('events');
const { server, stop } = createApplication(
  (body) => store.write(body),
  (error) => error instanceof NotWriter,
);
const table = store.read((database) => database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'events'").get());
if (table === undefined) idunn.onGrant(() => store.write((database) => database.exec(SCHEMA)));
idunn.onStop(stop);
await idunn.listen(server);
idunn.warm();
