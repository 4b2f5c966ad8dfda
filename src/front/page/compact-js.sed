# Removes from a JavaScript module what browsers do not need. Every line keeps its number, so that stack traces match the
# source.

# Comments, type casts, indentation, and the spaces around an arrow.
s#^ *(//.*|/\*\*|/\*\* .*\*/|\* .*|\*/)?$##
s#/\*\* @type [^*]*\*/ ##g
s#^ +##
s#\) => #)=>#g

# Markup in a template stays as it is.
/^[<$]/b

# Spaces around punctuation, in lines of code that have no template, no regular expression, and no string other than
# a word or a path.
/^([^"'`/$]|"[-A-Za-z0-9_./]*")*[;{]$/s# ?([=,?:&|(){}<>*"]) ?#\1#g

# The same spaces in other statements, up to the first string, template or regular expression.
:again
s#^((const|return|await|export|if ?\(|[A-Za-z.]+\()[^"'`/]*)( ([=?:&|(){}])|([=,?:&|(){}]) )#\1\4\5#
t again
s#\) \{$#){#
s#^(import.*");$#\1#
