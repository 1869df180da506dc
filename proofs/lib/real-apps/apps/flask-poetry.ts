import { type RealApp, recordsAt, type Workspace } from '../app.ts';

const APP = `from flask import Flask, jsonify, request
from flask_migrate import Migrate
from flask_sqlalchemy import SQLAlchemy

app = Flask(__name__)
app.config["SQLALCHEMY_DATABASE_URI"] = "sqlite:///project.db"
db = SQLAlchemy(app)
Migrate(app, db)


class Note(db.Model):
    id = db.Column(db.Integer, primary_key=True)
    key = db.Column(db.String(40))


@app.get("/")
def index():
    return "Notes"


@app.route("/notes", methods=["GET", "POST"])
def notes():
    if request.method == "GET":
        return jsonify([note.key for note in Note.query.all()])
    db.session.add(Note(key=request.args["id"]))
    db.session.commit()
    return "", 201


@app.get("/first")
def first():
    return jsonify([list(row._mapping) for row in db.session.execute(Note.__table__.select().limit(1))])
`;

const poetry = (workspace: Workspace, ...words: string[]) =>
  workspace.run('env', 'POETRY_VIRTUALENVS_IN_PROJECT=true', 'poetry', '--no-interaction', ...words);

export const app: RealApp = {
  origin: 'poetry init with Flask, Flask-SQLAlchemy and flask db init, on SQLite',
  needs: ['poetry', 'python3'],
  records: recordsAt('/notes'),
  async generate(workspace) {
    await workspace.write('.gitignore', '.venv\n__pycache__\ninstance\n');
    await poetry(workspace, 'init', '--name', 'notes');
    await poetry(workspace, 'add', 'flask', 'flask-sqlalchemy', 'flask-migrate', 'gunicorn');
    await workspace.write('app.py', APP);
    for (const command of ['init', 'migrate', 'upgrade']) await poetry(workspace, 'run', 'flask', 'db', command);
  },
  async upgrade(workspace) {
    await workspace.edit('app.py', (text) => text.replace('String(40))\n', '$&    title = db.Column(db.Text)\n'));
    await poetry(workspace, 'run', 'flask', 'db', 'migrate');
  },
  isUpgraded: async (url) => (await (await fetch(`${url}/first`)).text()).includes('"title"'),
};
