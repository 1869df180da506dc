import {
  type Checker,
  ObjectFlags,
  type Signature,
  SignatureKind,
  type Symbol,
  SymbolFlags,
  type Type,
  TypeFlags,
} from 'typescript/sync';
import { alternativesOf, type Inside, oneOf, type Tree } from './tree.ts';

/** An exported list of so many words has a name of its own; a shorter one may be two types' by chance. */
const LONG_LIST = 20;

/** Reads types as trees. One with a public name is that name where it is used; any other is read where it stands. */
export class TypeReader {
  readonly #checker: Checker;
  readonly #names = new Map<number, string>();
  /** Types that are made for others, such as `Answer<T>`, by their alias. */
  readonly #generics = new Map<number, { readonly name: string; readonly parameters: readonly string[] }>();
  readonly #trees = new Map<number, Tree>();

  constructor(checker: Checker) {
    this.#checker = checker;
  }

  /** Gives a type its public name. Of several the first stays; the others stand for it. */
  name(type: Type, name: string): void {
    const list = type.isUnionType() ? type.getTypes() : [];
    const ownName = type.isObjectType() || list.length > LONG_LIST || list.some((member) => member.isObjectType());
    if (!ownName || this.#names.has(type.id)) return;
    this.#names.set(type.id, name);
    const parameters = type.getAliasTypeArguments().map((parameter) => this.#checker.typeToString(parameter));
    // What a mapped type holds depends on its argument, so it is read where it is used.
    const isMapped = type.isObjectType() && (type.objectFlags & ObjectFlags.Mapped) !== 0;
    const alias = parameters.length === 0 || isMapped ? undefined : type.getAliasSymbol();
    if (alias !== undefined) this.#generics.set(alias.id, { name, parameters });
  }

  /** What `type` is; for the type that has the name `own` what it holds. */
  read(type: Type, own = ''): Tree {
    const name = this.#names.get(type.id);
    if (name !== undefined && name !== own) return name;
    const known = this.#trees.get(type.id) ?? simpleWord(type);
    if (known !== null) return known;
    this.#trees.set(type.id, '…');
    const tree = this.#ofGeneric(type, own) ?? this.#tree(type);
    this.#trees.set(type.id, tree);
    return tree;
  }

  /** `Answer<Status>` is `{ "Answer": { "T": "Status" } }`. */
  #ofGeneric(type: Type, own: string): Tree | null {
    const alias = type.getAliasSymbol();
    if (alias === undefined) return null;
    const parts = type.getAliasTypeArguments();
    if (isLibrary(alias) && parts.length === 0) return alias.name;
    const generic = this.#generics.get(alias.id);
    if (generic === undefined || generic.name === own) return null;
    const read = parts.map((part, index) => [generic.parameters[index] ?? '', this.read(part)] as const);
    return { [generic.name]: Object.fromEntries(read) };
  }

  #tree(type: Type): Tree {
    if (type.isUnionType()) {
      const members = type.getTypes();
      const isBoolean = members.filter((member) => member.isBooleanLiteralType()).length === 2;
      return oneOf(members.map((one) => (isBoolean && one.isBooleanLiteralType() ? 'boolean' : this.read(one))));
    }
    if (!type.isObjectType() && !type.isIntersectionType()) return this.#checker.typeToString(type);
    const symbol = type.getSymbol();
    const parts = type.isTypeReference() ? this.#checker.getTypeArguments(type) : [];
    if (type.isTypeReference() && type.getTarget().isTupleType()) return this.#parts('tuple', parts);
    return symbol !== undefined && isLibrary(symbol) && symbol.name !== '__type'
      ? this.#ofLibrary(type, symbol, parts)
      : this.#structure(type);
  }

  #ofLibrary(type: Type, { name }: Symbol, parts: readonly Type[]): Tree {
    const output = name.startsWith('Zod') ? this.#checker.getPropertyOfType(type, '_output') : undefined;
    const read = output === undefined ? undefined : this.#checker.getTypeOfSymbol(output);
    if (read !== undefined) return { schema: this.read(read) };
    return /^(?:Readonly)?Array$/.test(name) ? this.#parts('[]', parts) : this.#parts(name, parts);
  }

  #parts(name: string, parts: readonly Type[]): Tree {
    const read = parts.map((part) => this.read(part));
    const [only = name, ...others] = read;
    if (read.length === 0) return name;
    return { [name]: others.length === 0 ? only : Object.fromEntries(read.map((one, index) => [index + 1, one])) };
  }

  #structure(type: Type): Tree {
    const checker = this.#checker;
    const fields = checker
      .getPropertiesOfType(type)
      .filter((field) => !isLibrary(field) && field.name !== 'prototype' && !field.name.startsWith('#'));
    const types = fields.length === 0 ? [] : checker.getTypeOfSymbol(fields);
    const values = checker.getIndexInfosOfType(type)[0]?.valueType;
    const [call] = checker.getSignaturesOfType(type, SignatureKind.Call);
    const [build] = checker.getSignaturesOfType(type, SignatureKind.Construct);
    const tree = {
      ...(call === undefined ? {} : this.#signature(call)),
      ...(build === undefined || isPrivate(build) ? {} : { new: this.#signature(build) }),
      ...Object.fromEntries(fields.map((field, index) => this.#step(field.name, types[index], isOptional(field)))),
      ...(values === undefined ? {} : { 'NAME?': this.read(values) }),
    };
    return Object.keys(tree).length === 0 ? 'object' : tree;
  }

  #signature(signature: Signature): Inside {
    const parameters = signature.getParameters();
    const steps = parameters.map((parameter, index) => {
      const isRest = signature.hasRestParameter && index === parameters.length - 1;
      const type = this.#checker.getTypeOfSymbol(parameter);
      return this.#step(isRest ? '(…)' : `(${index + 1})`, type, isRest || mayBeLeftOut(parameter));
    });
    const answer = this.#checker.getReturnTypeOfSignature(signature);
    return Object.fromEntries([...steps, this.#step('()', answer, false)]);
  }

  #step(name: string, type: Type | undefined, optional: boolean): readonly [string, Tree] {
    const tree = type === undefined ? 'unknown' : this.read(type);
    if (!optional) return [name, tree];
    return [`${name}?`, oneOf(alternativesOf(tree).filter((one) => one !== 'undefined'))];
  }
}

/** A type that is one word, without a question to the compiler; `null` for any other. */
function simpleWord(type: Type): string | null {
  if ((type.flags & TypeFlags.Boolean) !== 0) return 'boolean';
  // A text of several words is for people: it may be put better.
  if (type.isStringLiteralType()) return /\s/.test(type.value) ? 'string' : `'${type.value}'`;
  if (type.isLiteralType()) return String(type.value);
  return type.isIntrinsicType() ? type.intrinsicName : null;
}

/** Whether something comes from a library or from the language: its name is enough. */
const isLibrary = ({ declarations }: Symbol): boolean =>
  declarations.length > 0 && declarations.every(({ path }) => path.includes('/node_modules/'));

const isOptional = ({ flags }: Symbol): boolean => (flags & SymbolFlags.Optional) !== 0;

function mayBeLeftOut({ valueDeclaration }: Symbol): boolean {
  const { questionToken, initializer } = (valueDeclaration?.resolve() ?? {}) as Readonly<Record<string, unknown>>;
  return questionToken !== undefined || initializer !== undefined;
}

const isPrivate = (signature: Signature): boolean =>
  /^\s*private\b/.test(signature.declaration?.resolve()?.getText() ?? '');
