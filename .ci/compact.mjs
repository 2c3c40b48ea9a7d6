/**
 * Takes needless white space out of built JavaScript, and changes no token. The compiler indents by four spaces, and the
 * bundler gives each item of even the shortest object or array a line. Each statement keeps a line of its own.
 */
import { parseAst } from 'rolldown/parseAst';
import { Visitor } from 'rolldown/utils';

/** An object or array of up to so many characters goes on one line. */
const literalLengthMax = 160;
const lineBreak = /\n[\t ]*/g;

/** A module's text, indented by tabs, and with each short object or array on one line. */
export function compact(code) {
  /** What becomes of the line break at an offset, and of the indentation after it. */
  const breaks = new Map();
  const replaceBreaks = ({ start, end }, replace) => {
    for (const found of code.slice(start, end).matchAll(lineBreak)) breaks.set(start + found.index, replace(found));
  };
  const joinIfShort = (node) => {
    const text = code.slice(node.start, node.end);
    const hasStatementOrComment = /;\n|\/\//.test(text);
    if (!hasStatementOrComment && text.replace(lineBreak, ' ').length <= literalLengthMax)
      replaceBreaks(node, ({ 0: found, index }) =>
        index === 1 || index + found.length === text.length - 1 ? '' : ' ',
      );
  };
  new Visitor({
    ObjectExpression: joinIfShort,
    ArrayExpression: joinIfShort,
    // this overrules the literals around it, which were visited earlier
    TemplateElement: (node) => replaceBreaks(node, ([found]) => found),
  }).visit(parseAst(code));
  return code.replace(lineBreak, (found, offset) => breaks.get(offset) ?? found.replaceAll('    ', '\t'));
}
