import { type RealApp, recordsAt } from '../app.ts';

const MAIN = `from fastapi import FastAPI
from sqlmodel import Field, Session, SQLModel, create_engine, select


class Note(SQLModel, table=True):
    id: int | None = Field(default=None, primary_key=True)
    key: str


engine = create_engine("sqlite:///database.db", connect_args={"check_same_thread": False})
app = FastAPI()


@app.post("/notes")
def add(id: str):
    with Session(engine) as session:
        session.add(Note(key=id))
        session.commit()


@app.get("/notes")
def keys():
    with Session(engine) as session:
        return session.exec(select(Note.key)).all()


@app.get("/first")
def first():
    with Session(engine) as session:
        return session.exec(select(Note)).first()
`;

const REVISION = ['uv', 'run', 'alembic', 'revision', '--autogenerate', '-m'] as const;
const MIGRATE = ['uv', 'run', 'alembic', 'upgrade', 'head'] as const;

export const app: RealApp = {
  origin: 'uv init with FastAPI, SQLModel and alembic init, on SQLite',
  needs: ['uv', 'python3'],
  records: recordsAt('/notes'),
  async generate(workspace) {
    await workspace.run('uv', 'init', '--name', 'notes', '--no-package', '--vcs', 'none', '--no-python-downloads');
    await workspace.write('.gitignore', '.venv\n__pycache__\n*.db\n');
    await workspace.run('uv', 'add', 'fastapi', 'uvicorn', 'sqlmodel', 'alembic');
    await workspace.write('main.py', MAIN);
    await workspace.run('uv', 'run', 'alembic', 'init', 'migrations');
    await workspace.edit('alembic.ini', (text) => text.replace(/^(sqlalchemy\.url =).*/m, '$1 sqlite:///database.db'));
    await workspace.edit('migrations/env.py', (text) =>
      text.replace('target_metadata = None', 'from main import SQLModel\ntarget_metadata = SQLModel.metadata'),
    );
    await workspace.edit('migrations/script.py.mako', (text) => text.replace('as sa\n', '$&import sqlmodel\n'));
    await workspace.run(...REVISION, 'notes');
    await workspace.run(...MIGRATE);
  },
  async upgrade(workspace) {
    await workspace.edit('main.py', (text) => text.replace('key: str\n', '$&    title: str | None = None\n'));
    await workspace.run(...REVISION, 'title');
  },
  isUpgraded: async (url) => (await (await fetch(`${url}/first`)).text()).includes('"title"'),
};
