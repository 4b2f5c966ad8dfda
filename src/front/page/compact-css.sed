# Removes comments, indentation and optional spaces from a style sheet.
s#/\*.*\*/##
s#^ +##
s# ?([{};>]) ?#\1#g
s#([:,]) #\1#g
s#;\}#}#g
