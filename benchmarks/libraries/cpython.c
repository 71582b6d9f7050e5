// An extension of free-threaded CPython. Two threads of test_cpython.py call each function.
#include <Python.h>

#include "cases.h"

static PyMutex mutexes[2];
static long last;

// A counter has no lock.
static PyObject *counter(PyObject *module, PyObject *unused) {
  if (fixed) PyMutex_Lock(mutexes);
  long own = ++last;
  if (fixed) PyMutex_Unlock(mutexes);
  return PyLong_FromLong(own);
}

// A critical section is split.
static PyObject *section(PyObject *module, PyObject *unused) {
  long own;
  Py_BEGIN_CRITICAL_SECTION(module);
  own = last + 1;
#ifndef FIXED
  Py_END_CRITICAL_SECTION();
  Py_BEGIN_CRITICAL_SECTION(module);
#endif
  last = own;
  Py_END_CRITICAL_SECTION();
  return PyLong_FromLong(own);
}

// Two calls that are each thread-safe look a key up and add it.
static PyObject *cache(PyObject *module, PyObject *own) {
  PyObject *entries = PyModule_GetDict(module);
  int is_known = fixed ? PyDict_SetDefaultRef(entries, Py_None, own, NULL) : PyDict_Contains(entries, Py_None);
  if (!is_known && !fixed) PyDict_SetItem(entries, Py_None, own);
  return PyLong_FromLong(is_known);
}

// Two mutexes are taken in opposite orders.
static PyObject *order(PyObject *module, PyObject *number) {
  long first = fixed ? 0 : PyLong_AsLong(number);
  PyMutex_Lock(&mutexes[first]);
  PyMutex_Lock(&mutexes[!first]);
  long own = ++last;
  PyMutex_Unlock(&mutexes[!first]);
  PyMutex_Unlock(&mutexes[first]);
  return PyLong_FromLong(own);
}

static PyMethodDef methods[] = {
    {"counter", counter, METH_O}, {"section", section, METH_O}, {"cache", cache, METH_O}, {"order", order, METH_O}, {},
};
static PyModuleDef_Slot slots[] = {{Py_mod_gil, Py_MOD_GIL_NOT_USED}, {}};
static PyModuleDef definition = {PyModuleDef_HEAD_INIT, "app", .m_methods = methods, .m_slots = slots};

PyMODINIT_FUNC PyInit_app(void) { return PyModuleDef_Init(&definition); }
